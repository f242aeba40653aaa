namespace Barnabas.LoadGenerator.Load;

/// <summary>A broker under load. Immutable.</summary>
/// <param name="Host">Name or address.</param>
/// <param name="Port">Of its plaintext listener.</param>
/// <param name="ProcessIds">The processes whose CPU time and memory are added up: the broker's, or those of its whole cluster. Empty if they are unknown.</param>
public sealed record Server(string Host, int Port, IReadOnlyList<int> ProcessIds)
{
    /// <summary>The TLS listener that takes the load; null to use the plaintext one. Topics are always made through that.</summary>
    public int? TlsPort { get; init; }

    /// <summary>The node ids of every partition's replicas, this broker's first. Empty leaves a single replica to the cluster's choice.</summary>
    public IReadOnlyList<int> Replicas { get; init; } = [];

    /// <summary>Producers wait for all replicas, if there are several.</summary>
    public short Acks => (short)(Replicas.Count > 1 ? -1 : 1);

    public string Name => $"{Host}:{Port}";

    /// <exception cref="FormatException">The address is not host:port.</exception>
    public static Server Parse(string address, IReadOnlyList<int> processIds)
    {
        int colon = address.LastIndexOf(':');
        if (colon <= 0 || !int.TryParse(address[(colon + 1)..], out int port))
        {
            throw new FormatException($"'{address}' is not host:port.");
        }

        return new Server(address[..colon], port, processIds);
    }
}
