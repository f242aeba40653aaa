namespace Barnabas.Network.Connecting;

/// <summary>
/// Receives the response to one request without a task in between. Called once, on the connection's receive loop, or on the caller's thread if the connection
/// has already closed, so it must be quick and must not throw.
/// </summary>
internal interface IResponseReceiver
{
    /// <param name="response">Owned by the receiver, which must dispose it.</param>
    void OnResponse(ResponseFrame response);

    void OnFailure(IOException failure);
}
