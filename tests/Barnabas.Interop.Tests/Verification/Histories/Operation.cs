namespace Barnabas.Interop.Tests.Verification.Histories;

/// <summary>A transaction, or a single send or poll of a client without transactions.</summary>
/// <param name="Process">One life of a client, with one producer and one consumer.</param>
/// <param name="Outcome">How it ended.</param>
/// <param name="Steps">What it did, in order.</param>
internal sealed record Operation(string Process, Outcome Outcome, IReadOnlyList<Step> Steps)
{
    public IEnumerable<Step.Sent> Sends => Steps.OfType<Step.Sent>();

    public IEnumerable<Step.Polled> Polls => Steps.OfType<Step.Polled>();

    public override string ToString() => $"{Process} {Outcome}: {string.Join(", ", Steps)}";
}
