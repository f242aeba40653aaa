@rem Shows transactions, and aborts those that hang.
@"%~dp0barnabas.bat" transactions %*
