namespace Barnabas.WebConsole.Surveys;

/// <summary>What the coordinator reports about a group. Null means unknown.</summary>
internal sealed record GroupFacts(string Name)
{
    public const string UnknownState = "Unknown";

    public string State { get; set; } = UnknownState;

    public string Type { get; set; } = "";

    public int? Topics => Lags?.Length;

    public long? Lag { get; set; }

    internal bool IsQueue => Type.Equals("share", StringComparison.OrdinalIgnoreCase);

    /// <summary>For each topic in which the group has committed offsets, or start offsets if it is a share group.</summary>
    internal (string Topic, long? Lag)[]? Lags { get; set; }

    /// <summary>The last round of the survey in which the group was listed.</summary>
    internal int Round { get; set; }
}
