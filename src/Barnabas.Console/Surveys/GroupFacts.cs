namespace Barnabas.WebConsole.Surveys;

/// <summary>What its coordinator has told about a group. Null stands for unknown.</summary>
internal sealed record GroupFacts(string Name, string State, string Type)
{
    public int? Topics { get; set; }

    public long? Lag { get; set; }
}
