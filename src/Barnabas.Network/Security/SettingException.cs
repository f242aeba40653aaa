namespace Barnabas.Network.Security;

/// <summary>A setting cannot be used. The message names the key and the remedy, and never a secret. Broker and client rethrow it as their own type.</summary>
internal sealed class SettingException(string message) : Exception(message);
