# The libraries. Each is found by its header, and its version is asked of pkg-config if that knows
# it. The least versions are the oldest that are tested. All that is missing is reported at once.
# The result is the target `libraries`, and TIDEMILL_ARGPARSE.
find_package(PkgConfig REQUIRED)
find_package(Threads REQUIRED)
add_library(libraries INTERFACE)
set(missing "")

# library(NAME LEAST_VERSION HEADER [LINK FILE...] [MODULE MODULE...] [BELOW VERSION])
#   LINK     the names that its file may have. Without it, jobs load it (base/machine/library.h)
#   MODULE   its names in pkg-config
#   BELOW    the first version that is not tested; it gives a warning
function(library name least header)
   cmake_parse_arguments(PARSE_ARGV 3 arg "" BELOW "LINK;MODULE")
   string(MAKE_C_IDENTIFIER ${name} id)
   if(arg_MODULE)
      set(__pkg_config_checked_pc_${id} 0) # ask again: the package may have been upgraded
      pkg_search_module(pc_${id} QUIET ${arg_MODULE})
   endif()
   find_path(${id}_HEADERS ${header} HINTS ${pc_${id}_INCLUDE_DIRS} PATH_SUFFIXES postgresql)
   if(arg_LINK)
      find_library(${id}_LIBRARY NAMES ${arg_LINK} HINTS ${pc_${id}_LIBRARY_DIRS})
   endif()

   set(version "${pc_${id}_VERSION}")
   if(NOT ${id}_HEADERS OR (arg_LINK AND NOT ${id}_LIBRARY))
      set(missing "${missing}  ${name} ${least} or later, with ${header}\n" PARENT_SCOPE)
      return()
   elseif(version AND version VERSION_LESS least)
      set(missing "${missing}  ${name} ${least} or later; ${version} is installed\n" PARENT_SCOPE)
      return()
   elseif(arg_BELOW AND version VERSION_GREATER_EQUAL arg_BELOW)
      message(WARNING "${name} ${version} is newer than those that are tested. Run make test.")
   endif()
   target_include_directories(libraries SYSTEM INTERFACE ${${id}_HEADERS})
   if(arg_LINK)
      target_compile_options(libraries INTERFACE ${pc_${id}_CFLAGS_OTHER})
   endif()
   if(arg_LINK AND NOT name STREQUAL RocksDB) # see below
      target_link_libraries(libraries INTERFACE ${${id}_LIBRARY})
   endif()
endfunction()

library(RocksDB    7.8    rocksdb/c.h          MODULE rocksdb           LINK rocksdb BELOW 10)
library(bzip2      1.0    bzlib.h                                       LINK bz2)
library(cctz       2.3    cctz/time_zone.h                              LINK cctz)
library(libedit    3.1    histedit.h           MODULE libedit           LINK edit)
library(liblzma    5.4    lzma.h               MODULE liblzma           LINK lzma)
library(libuv      1.44   uv.h                 MODULE libuv             LINK uv)
library(msgpack-c  4.0    msgpack.h            MODULE msgpack-c msgpack LINK msgpack-c msgpackc)
library(simdjson   3.0    simdjson.h           MODULE simdjson          LINK simdjson BELOW 4)
library(xxHash     0.8    xxhash.h             MODULE libxxhash         LINK xxhash)
library(zlib       1.2    zlib.h               MODULE zlib              LINK z)
library(zstd       1.5    zstd.h               MODULE libzstd           LINK zstd)

library(hiredis       0.14   hiredis/hiredis.h    MODULE hiredis)
library(libcurl       7.88   curl/curl.h          MODULE libcurl)
library(libmicrohttpd 0.9.75 microhttpd.h         MODULE libmicrohttpd)
library(libpq         15     libpq-fe.h           MODULE libpq)
library(librdkafka    2.0    librdkafka/rdkafka.h MODULE rdkafka)
library(Nettle        3.8    nettle/sha2.h        MODULE nettle)
library(OpenSSL       3.0    openssl/ssl.h        MODULE openssl)
library(PCRE2         10.42  pcre2.h              MODULE libpcre2-8)
library(SQLite        3.40   sqlite3.h            MODULE sqlite3)
library(uchardet      0.0.7  uchardet/uchardet.h  MODULE uchardet)

# The parser of the command line, which is embedded. It is the same text for each version of Lua.
find_file(TIDEMILL_ARGPARSE argparse.lua PATHS /usr/local /usr NO_CMAKE_FIND_ROOT_PATH
   PATH_SUFFIXES share/lua/5.1 share/lua/5.2 share/lua/5.3 share/lua/5.4)
if(NOT TIDEMILL_ARGPARSE)
   string(APPEND missing "  argparse 0.7 or later, for Lua; or set TIDEMILL_ARGPARSE\n")
endif()

if(missing)
   message(FATAL_ERROR "These libraries are missing, or too old:\n${missing}"
      "Install them with their headers, which are in packages that end in -dev or -devel. "
      "The archive (docs/guides/operating/installing.md) needs none of them.")
endif()

# As a shared library, RocksDB looks up a thread's counters for each comparison of keys, and its
# symbols at each start (docs/internals/store.md). So a release has it inside, if that links.
set(rocksdb ${RocksDB_LIBRARY})
find_library(RocksDB_ARCHIVE librocksdb.a HINTS ${pc_RocksDB_LIBRARY_DIRS})
if(RocksDB_ARCHIVE AND CMAKE_BUILD_TYPE STREQUAL Release)
   include(CheckSourceCompiles)
   set(CMAKE_REQUIRED_INCLUDES ${RocksDB_HEADERS})
   set(CMAKE_REQUIRED_LIBRARIES ${RocksDB_ARCHIVE} lz4 snappy ${zstd_LIBRARY} ${zlib_LIBRARY}
      ${bzip2_LIBRARY} Threads::Threads ${CMAKE_DL_LIBS})
   find_library(URING uring) # only some builds of RocksDB use it
   if(URING)
      list(APPEND CMAKE_REQUIRED_LIBRARIES ${URING})
   endif()
   check_source_compiles(CXX "#include <rocksdb/c.h>
      int main() { return rocksdb_open(0, 0, 0) != 0; }" RocksDB_ARCHIVE_LINKS)
   if(RocksDB_ARCHIVE_LINKS)
      set(rocksdb ${CMAKE_REQUIRED_LIBRARIES})
      target_link_options(libraries INTERFACE LINKER:--as-needed,--exclude-libs=librocksdb.a)
   endif()
   unset(CMAKE_REQUIRED_INCLUDES)
   unset(CMAKE_REQUIRED_LIBRARIES)
endif()
# Before glibc 2.34, the timers are in librt.
target_link_libraries(libraries INTERFACE ${rocksdb} Threads::Threads m rt ${CMAKE_DL_LIBS})
