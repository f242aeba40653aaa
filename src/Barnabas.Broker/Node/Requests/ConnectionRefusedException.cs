namespace Barnabas.Broker.Requests;

/// <summary>Thrown if the only reaction that the protocol allows is to close the connection. The message is logged.</summary>
internal sealed class ConnectionRefusedException(string message) : Exception(message);
