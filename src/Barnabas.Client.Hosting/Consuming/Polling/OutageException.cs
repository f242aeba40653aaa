namespace Barnabas.Client.Hosting.Consuming.Polling;

/// <summary>A dependency of the service itself is down. The record waits, and uses up no attempt.</summary>
internal sealed class OutageException(string message, Exception cause) : Exception(message, cause);
