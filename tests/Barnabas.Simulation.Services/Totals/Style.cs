namespace Barnabas.Simulation.Services.Totals;

/// <summary>One way to write a service that keeps totals. Each style has its own group and topics.</summary>
/// <param name="HandlesBatches">Otherwise the service has a handler of single records.</param>
/// <param name="Sends">Whether the handler sends to the table's topic, instead of calling the table.</param>
internal sealed record Style(bool HandlesBatches, bool Sends)
{
    public static IReadOnlyList<Style> All { get; } = [new(true, true), new(true, false), new(false, true), new(false, false)];

    public string Group => $"{(HandlesBatches ? "batches" : "records")}-{(Sends ? "send" : "set")}";

    /// <summary>The table's topic.</summary>
    public string Totals => $"{Group}.totals";

    /// <summary>Has the account's total after each payment, under the payment's number.</summary>
    public string Receipts => $"{Group}.receipts";
}
