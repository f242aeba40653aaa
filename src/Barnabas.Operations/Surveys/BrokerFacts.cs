using Barnabas.Client.Clusters;

namespace Barnabas.Operations.Surveys;

/// <summary>What the cluster's metadata and the broker itself report about a broker.</summary>
internal sealed record BrokerFacts(BrokerNode Node)
{
    public int Id => Node.Id;

    public string Address => $"{Node.Host}:{Node.Port}";

    public string? Rack => Node.Rack;

    public bool ReportsRemoteSizes { get; set; }

    /// <summary>Why the request to the broker failed, or null if it responded.</summary>
    public string? Fault { get; set; }

    /// <summary>Null if the broker has not responded, or the user may not describe the cluster.</summary>
    public LogDirectory[]? Directories { get; set; }

    /// <summary>The logs in all <see cref="Directories"/>.</summary>
    public int Logs { get; set; }

    internal sealed record LogDirectory(string Path, bool IsOffline, bool IsCordoned, long Bytes, long? FreeBytes);
}
