namespace Barnabas.TotalsComparison;

/// <summary>What a service reads, and where it keeps its totals.</summary>
internal sealed record Job(string Servers, string Input, string Group)
{
    public const string Store = "totals";

    /// <summary>The name that Streamiz gives the topic of its store.</summary>
    public string Output => $"{Group}-{Store}-changelog";
}

internal sealed record Payment(long Cents);

internal sealed record Total(long Count, long Cents)
{
    public static Total Zero { get; } = new(0, 0);

    public Total Add(Payment payment) => new(Count + 1, Cents + payment.Cents);
}
