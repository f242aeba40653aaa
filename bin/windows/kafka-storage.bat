@rem Formats the log directories of a node, and shows what they are formatted for.
@"%~dp0barnabas.bat" storage %*
