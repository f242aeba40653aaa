@rem Creates, renews, expires and shows delegation tokens.
@"%~dp0barnabas.bat" delegation-tokens %*
