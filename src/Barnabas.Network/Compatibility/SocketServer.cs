using Barnabas.Memory;
using Microsoft.Extensions.Logging;

namespace Barnabas.Network.Serving;

public sealed partial class SocketServer
{
    /// <summary>Creates a server whose memory is limited only by its options.</summary>
    public SocketServer(SocketServerOptions options, IRequestProcessor processor, TimeProvider time, ILogger<SocketServer> logger)
        : this(options, MemoryBudget.Unlimited(), processor, time, logger)
    {
    }
}
