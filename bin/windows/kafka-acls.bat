@rem Shows and changes who may do what.
@"%~dp0barnabas.bat" acls %*
