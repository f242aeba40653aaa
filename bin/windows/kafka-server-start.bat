@rem Starts a broker; with -daemon, in the background.
@"%~dp0barnabas.bat" server start %*
