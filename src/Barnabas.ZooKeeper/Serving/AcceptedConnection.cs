using Barnabas.Network.Transports;
using Barnabas.ZooKeeper.Wire;

namespace Barnabas.ZooKeeper.Serving;

/// <summary>
/// An accepted connection, after its TLS handshake if it has one. <paramref name="Subject"/> is the name in the peer's certificate, if it presented one.
/// Cancelling <paramref name="Deadline"/> closes the connection, so the code that serves the connection keeps extending it.
/// </summary>
internal sealed record AcceptedConnection(Transport Transport, FrameChannel Channel, string? Subject, CancellationTokenSource Deadline);
