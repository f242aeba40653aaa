namespace Barnabas.WebConsole.Surveys;

/// <summary>What the cluster's metadata and the broker itself report about a broker.</summary>
internal sealed record BrokerFacts(int Id, string? Address, string? Rack)
{
    public bool ReportsRemoteSizes { get; set; }

    /// <summary>Why the request to the broker failed, or null if it responded.</summary>
    public string? Fault { get; set; }

    /// <summary>Null if the broker has not responded, or the user may not describe the cluster.</summary>
    public LogDirectory[]? Directories { get; set; }

    internal sealed record LogDirectory(string Path, bool IsOffline, bool IsCordoned, long Bytes, long? FreeBytes);
}
