namespace Barnabas.Network.Frames;

/// <summary>The peer sent bytes that cannot be a frame. The connection is closed; the message gives the reason.</summary>
internal sealed class InvalidFrameException(string message) : Exception(message);
