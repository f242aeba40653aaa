using Barnabas.Memory;
using Barnabas.Network.Serving;
using Barnabas.Network.Tls;
using Barnabas.ZooKeeper.Security;

namespace Barnabas.ZooKeeper.Serving;

/// <summary>Where and how clients are served. The defaults suit a test. Immutable.</summary>
internal sealed record ServingOptions
{
    /// <summary>clientPortAddress; empty for all interfaces.</summary>
    public string Host { get; init; } = "127.0.0.1";

    /// <summary>clientPort; 0 for any free port, null for none.</summary>
    public int? Port { get; init; } = 0;

    /// <summary>secureClientPortAddress, secureClientPort and the <c>ssl.*</c> keys.</summary>
    public (string Host, int Port, TlsServer Tls)? Secure { get; init; }

    /// <summary>tickTime</summary>
    public int TickMs { get; init; } = 2000;

    /// <summary>minSessionTimeout</summary>
    public int MinSessionTimeoutMs { get => field > 0 ? field : 2 * TickMs; init; }

    /// <summary>maxSessionTimeout</summary>
    public int MaxSessionTimeoutMs { get => field > 0 ? field : 20 * TickMs; init; }

    /// <summary>jute.maxbuffer</summary>
    public int MaxRequestBytes { get; init; } = 0xfffff;

    /// <summary>4lw.commands.whitelist; <c>srvr</c> is always allowed.</summary>
    public IReadOnlyList<string> FourLetterWords { get; init; } = [];

    public ServerSecurity Security { get; init; } = new();

    /// <summary>For requests, replies and watches; null for a budget of its own, sized from the heap.</summary>
    public MemoryBudget? Memory { get; init; }

    /// <summary>The threads, the port binder and the connection limits.</summary>
    public SocketServerOptions Sockets { get; init; } = new();
}
