namespace Barnabas.ZooKeeper.Ensemble;

/// <summary>A <c>server.N</c> line. All traffic between the servers uses its first port. An observer serves clients but has no vote.</summary>
internal sealed record Member(int Id, string Host, int Port, bool IsObserver = false)
{
    /// <summary>Reported, but not used.</summary>
    public int ElectionPort { get; init; }

    /// <summary>The server's client address, if the line has one after a semicolon.</summary>
    public (string Host, int Port)? Clients { get; init; }

    public override string ToString() => $"server.{Id}={Bracketed(Host)}:{Port}:{ElectionPort}:{(IsObserver ? "observer" : "participant")}"
        + (Clients is var (host, port) ? $";{(host.Length == 0 ? "0.0.0.0" : Bracketed(host))}:{port}" : "");

    private static string Bracketed(string host) => host.Contains(':') ? $"[{host}]" : host;
}
