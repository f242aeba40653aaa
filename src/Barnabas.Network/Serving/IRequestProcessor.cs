namespace Barnabas.Network.Serving;

/// <summary>
/// Handles the requests that a server receives. <see cref="Process"/> is called for the requests of one connection in order, one at a time, on the thread that
/// received them, and concurrently for different connections. It may block on the disk, but never on another connection, because this same thread may have to
/// receive that connection's bytes. Long computations belong on another thread (<see cref="InboundRequest.HoldNextUntil"/>). The request is completed before
/// the method returns, which sends the response without a thread hop, or later from any thread. An exception closes the connection.
/// </summary>
internal interface IRequestProcessor
{
    void Process(InboundRequest request);
}
