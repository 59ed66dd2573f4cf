# What only the Debian package has. CPack runs this between installing and packing.
set(root ${CPACK_TEMPORARY_DIRECTORY})
set(doc ${root}/usr/share/doc/tidemill)

file(MAKE_DIRECTORY ${root}/etc/tidemill ${root}/var/lib/tidemill)
file(APPEND ${doc}/copyright "
The program of this package also contains RocksDB and parts of simdjson, under
the Apache License 2.0. Its text is in /usr/share/common-licenses/Apache-2.0.

RocksDB: Copyright (C) 2011- Facebook, Inc., and The LevelDB Authors
simdjson: Copyright 2019-2020 Daniel Lemire, Geoff Langdale
")

string(TIMESTAMP now "%a, %d %b %Y %H:%M:%S +0000" UTC)
file(WRITE ${doc}/changelog "tidemill (${CPACK_PACKAGE_VERSION}) unstable; urgency=medium

  * CHANGELOG.md in this folder says what you must know or do when you upgrade.

 -- ${CPACK_PACKAGE_CONTACT}  ${now}
")
execute_process(COMMAND gzip -9n ${doc}/changelog ${root}/usr/share/man/man1/tidemill.1
   COMMAND_ERROR_IS_FATAL ANY)

# Whatever the umask of the build was.
execute_process(COMMAND chmod -R u=rwX,go=rX,g-s ${root} COMMAND_ERROR_IS_FATAL ANY)
