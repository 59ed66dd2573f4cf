# What `make install` puts where, and the Debian package of it. CMakeLists.txt includes this.

# --- what is installed ------------------------------------------------------------------------
include(GNUInstallDirs)
install(TARGETS tidemill RUNTIME)
# The man page and the units name folders that are known when they are installed.
install(CODE "set(PROJECT_VERSION \"${PROJECT_VERSION}\")
   set(source \"${PROJECT_SOURCE_DIR}\")
   set(BINDIR \"${CMAKE_INSTALL_BINDIR}\")
   set(DOCDIR \"${CMAKE_INSTALL_DOCDIR}\")
   set(MANDIR \"${CMAKE_INSTALL_MANDIR}\")")
install(CODE [[
   foreach(folder BINDIR DOCDIR MANDIR)
      cmake_path(ABSOLUTE_PATH ${folder} BASE_DIRECTORY "${CMAKE_INSTALL_PREFIX}")
   endforeach()
   set(readable FILE_PERMISSIONS OWNER_READ OWNER_WRITE GROUP_READ WORLD_READ)
   configure_file("${source}/docs/tidemill.1.in" "$ENV{DESTDIR}${MANDIR}/man1/tidemill.1"
      @ONLY ${readable})
   foreach(unit tidemill@.service tidemill-backup@.service tidemill-backup@.timer)
      configure_file("${source}/deploy/systemd/${unit}.in"
         "$ENV{DESTDIR}${CMAKE_INSTALL_PREFIX}/lib/systemd/system/${unit}" @ONLY ${readable})
   endforeach()]])
install(FILES deploy/systemd/sysusers.conf DESTINATION lib/sysusers.d RENAME tidemill.conf)
install(FILES deploy/alerts.yml DESTINATION ${CMAKE_INSTALL_DATADIR}/tidemill)
install(CODE "set(program \"${CMAKE_CROSSCOMPILING_EMULATOR}\")
   list(APPEND program \"$<TARGET_FILE:tidemill>\")")
# Shells complete what the program's own parser knows. Debian's zsh looks elsewhere below /usr.
install(CODE [[
   set(zsh site-functions)
   if(CMAKE_INSTALL_PREFIX STREQUAL "/usr")
      set(zsh vendor-completions)
   endif()
   foreach(place bash-completion/completions/tidemill fish/vendor_completions.d/tidemill.fish
         zsh/${zsh}/_tidemill)
      string(REGEX MATCH "^[a-z]+" shell ${place})
      execute_process(COMMAND ${program} completion ${shell}
         OUTPUT_VARIABLE text COMMAND_ERROR_IS_FATAL ANY)
      file(WRITE "$ENV{DESTDIR}${CMAKE_INSTALL_PREFIX}/share/${place}" "${text}")
   endforeach()
   execute_process(COMMAND ${program} definitions
      OUTPUT_VARIABLE text COMMAND_ERROR_IS_FATAL ANY)
   file(WRITE "$ENV{DESTDIR}${CMAKE_INSTALL_PREFIX}/share/tidemill/library/tidemill.lua"
      "${text}")
   execute_process(COMMAND ${program} definitions --edition 2
      OUTPUT_VARIABLE text COMMAND_ERROR_IS_FATAL ANY)
   file(WRITE "$ENV{DESTDIR}${CMAKE_INSTALL_PREFIX}/share/tidemill/library/tidemill_v2.lua"
      "${text}")]])
install(FILES CHANGELOG.md DESTINATION ${CMAKE_INSTALL_DOCDIR})
install(FILES LICENSE DESTINATION ${CMAKE_INSTALL_DOCDIR} RENAME copyright)
install(DIRECTORY docs/ DESTINATION ${CMAKE_INSTALL_DOCDIR}
   FILES_MATCHING PATTERN "*.md" PATTERN "*.svg" PATTERN "*.png" PATTERN "*.json"
   PATTERN internals EXCLUDE)
install(DIRECTORY scripts/ DESTINATION ${CMAKE_INSTALL_DOCDIR}/examples)
install(FILES deploy/kubernetes.yaml DESTINATION ${CMAKE_INSTALL_DOCDIR}/deploy)
install(SCRIPT deploy/links.cmake)

# --- a Debian package: `make package` ------------------------------------------------------------
set(CPACK_GENERATOR DEB)
set(CPACK_PACKAGE_CONTACT "tidemill maintainers <maintainers@tidemill.invalid>")
set(CPACK_PACKAGE_DESCRIPTION_SUMMARY "Runs stream-processing jobs that are Lua scripts")
set(CPACK_DEBIAN_PACKAGE_DESCRIPTION "\
A stream-processing engine in one program. A job reads files, sockets or Kafka,
keeps state and windows of event time, and writes files, databases or topics.
Each batch takes effect exactly once, also after a crash.

The unit tidemill@NAME.service runs the script /etc/tidemill/NAME.lua.")
set(CPACK_SET_DESTDIR ON) # the man page and the units name folders below the prefix
set(CPACK_INSTALL_PREFIX /usr)
set(CPACK_STRIP_FILES ON)
set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)
set(CPACK_DEBIAN_PACKAGE_SECTION utils)
if(NOT DEFINED CPACK_DEBIAN_PACKAGE_SHLIBDEPS)
   set(CPACK_DEBIAN_PACKAGE_SHLIBDEPS ON)
endif()
set(CPACK_DEBIAN_PACKAGE_DEPENDS "adduser, libnettle8, libpcre2-8-0, tzdata")
# Jobs load these when they need them (engine/base/machine/library.h). Where Debian 13 has renamed
# one, as to libssl3t64, it still provides this name.
file(STRINGS ${hiredis_HEADERS}/hiredis/hiredis.h hiredis REGEX "^#define HIREDIS_SONAME ")
string(REGEX MATCH "[0-9.]+" hiredis "${hiredis}")
set(CPACK_DEBIAN_PACKAGE_RECOMMENDS "ca-certificates, libcurl4, libhiredis${hiredis}, \
libmicrohttpd12, libpq5, librdkafka1, libsqlite3-0, libssl3, libuchardet0")
set(debian ${CMAKE_CURRENT_LIST_DIR}/debian)
configure_file(${debian}/prerm.in debian/prerm @ONLY)
set(CPACK_DEBIAN_PACKAGE_CONTROL_EXTRA
   ${debian}/postinst ${PROJECT_BINARY_DIR}/debian/prerm ${debian}/postrm)
set(CPACK_DEBIAN_PACKAGE_CONTROL_STRICT_PERMISSION ON)
set(CPACK_PRE_BUILD_SCRIPTS ${debian}/finish.cmake)
include(CPack)
