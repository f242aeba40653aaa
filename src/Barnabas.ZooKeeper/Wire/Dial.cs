using Barnabas.Network.Transports;

namespace Barnabas.ZooKeeper.Wire;

/// <summary>Opens a connection. Fails with an <see cref="IOException"/> or a socket's exception, and must honor cancellation.</summary>
internal delegate Task<Transport> Dial(string host, int port, CancellationToken cancellation);
