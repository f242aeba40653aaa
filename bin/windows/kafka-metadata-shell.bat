@rem Browses a snapshot of a cluster's metadata like a file system.
@"%~dp0barnabas.bat" metadata-shell %*
