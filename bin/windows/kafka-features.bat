@rem Shows and changes feature levels.
@"%~dp0barnabas.bat" features %*
