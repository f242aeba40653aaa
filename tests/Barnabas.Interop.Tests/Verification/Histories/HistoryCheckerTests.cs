using System.Globalization;

namespace Barnabas.Interop.Tests.Verification.Histories;

/// <summary>
/// An operation is written as its process, its outcome and its steps: <c>s0@3=7</c> sends 7 to partition 0 and gets offset 3, <c>p0@3=7</c> polls that, and <c>~</c> is a
/// rebalance.
/// </summary>
public sealed class HistoryCheckerTests
{
    private const string Three = "a Committed s0@0=1; a Committed s0@2=2; a Committed s0@4=3; z Committed p0@0=1 p0@2=2 p0@4=3";

    [Theory]
    [InlineData(Three)]
    [InlineData("a Committed s0@0=1; a Aborted s0@2=2; a Committed s0@4=3; z Committed p0@0=1 p0@4=3")]
    [InlineData("a Unknown s0@0=1 s1@?=2; z Committed p0@0=1 p1@0=2")]
    [InlineData("a Unknown s0@0=1 s1@?=2; b Committed s0@2=3; z Committed p0@2=3")]
    [InlineData("a Committed s0@0=1; b Committed p0@0=1 s1@0=2; c Committed p0@0=1 p1@0=2")]
    public void A_sound_history_has_no_findings(string history) => Assert.Empty(Check(history));

    [Theory]
    [InlineData("InconsistentOffsets", "a Committed s0@0=1; b Committed s0@0=2; y Committed p0@0=1; z Committed p0@0=2")]
    [InlineData("InconsistentOffsets LostWrite", "a Committed s0@0=1; b Committed s0@0=2; z Committed p0@0=2")]
    [InlineData("Duplicate", "a Committed s0@1=1; z Committed p0@0=1 p0@1=1")]
    [InlineData("UnwrittenRead", "a Unknown s1@?=1; z Committed p0@0=1")]
    [InlineData("LostWrite", "a Committed s0@0=1; a Committed s0@1=2; z Committed p0@1=2")]
    [InlineData("Unseen", "a Committed s0@0=1; a Committed s0@1=2; z Committed p0@0=1")]
    [InlineData("Unseen", "a Committed s0@0=1")]
    [InlineData("TornTransaction", "a Unknown s0@0=1 s1@0=2; z Committed p0@0=1")]
    [InlineData("AbortedRead", "a Aborted s0@0=1; z Aborted p0@0=1")]
    [InlineData("PrecommittedRead", "a Committed s0@0=1 p0@0=1")]
    [InlineData("ReadCycle", "a Committed s0@0=1 p2@0=3; b Committed s1@0=2 p0@0=1; c Committed s2@0=3 p1@0=2")]
    [InlineData("PollSkip", Three + "; b Committed p0@0=1; b Committed p0@4=3")]
    [InlineData("PollSkip", Three + "; b Committed ~ p0@0=1; c Committed ~; b Committed p0@4=3")]
    [InlineData("NonmonotonicPoll", Three + "; b Committed p0@2=2; b Committed p0@2=2")]
    [InlineData("InternalPollSkip", Three + "; b Committed p0@0=1 p0@4=3")]
    [InlineData("InternalNonmonotonicPoll", Three + "; b Committed p0@2=2 p0@0=1")]
    [InlineData("NonmonotonicSend", "a Committed s0@1=1; a Committed s0@0=2; z Committed p0@0=2 p0@1=1")]
    [InlineData("NonmonotonicSend", "a Committed s0@1=1 s0@0=2; z Committed p0@0=2 p0@1=1")]
    public void A_forbidden_anomaly_is_found(string anomalies, string history) => Assert.Equal(anomalies, Names(Check(history).Where(static finding => !finding.IsAllowed)));

    [Theory]
    [InlineData("InternalSendSkip WriteCycle", "a Committed s0@0=1 s0@2=3; b Committed s0@1=2; z Committed p0@0=1 p0@1=2 p0@2=3")]
    [InlineData("WriteCycle", "a Committed s0@0=1 s1@1=2; b Committed s1@0=3 s0@1=4; z Committed p0@0=1 p0@1=4 p1@0=3 p1@1=2")]
    [InlineData("WriteReadCycle", "a Committed s0@0=1 p1@0=3; b Committed s0@1=2 s1@0=3; z Committed p0@0=1 p0@1=2")]
    [InlineData("RebalanceJump", Three + "; b Committed p0@0=1; b Committed ~ p0@4=3")]
    [InlineData("RebalanceJump", Three + "; b Committed p0@4=3 ~ p0@0=1")]
    public void An_anomaly_that_Kafka_allows_is_named(string anomalies, string history)
    {
        var findings = Check(history);
        Assert.Equal(anomalies, Names(findings));
        Assert.All(findings, static finding => Assert.True(finding.IsAllowed));
    }

    [Fact]
    public void A_long_cycle_is_found()
    {
        const int Nodes = 100_000;
        (int, int)[] ring = [.. Enumerable.Range(0, Nodes).Select(static node => (node, (node + 1) % Nodes))];
        Assert.Single(Cycles.Components(Nodes, ring).Distinct());
        Assert.Equal(Nodes, Cycles.Components(Nodes, ring[1..]).Distinct().Count());
    }

    private static string Names(IEnumerable<Finding> findings) => string.Join(' ', findings.Select(static finding => finding.Anomaly));

    private static IReadOnlyList<Finding> Check(string history) => HistoryChecker.Check(
        [.. history.Split("; ").Select(static text => text.Split(' ')).Select(static words => new Operation(words[0], Enum.Parse<Outcome>(words[1]), [.. words[2..].Select(Parse)]))]);

    private static Step Parse(string step) => (step[0], step[1..].Split('@', '=')) switch
    {
        ('s', [var partition, var offset, var value]) => new Step.Sent(Number(partition), offset == "?" ? null : Number(offset), Number(value)),
        ('p', [var partition, var offset, var value]) => new Step.Polled(Number(partition), Number(offset), Number(value)),
        _ => new Step.Rebalanced(),
    };

    private static int Number(string text) => int.Parse(text, CultureInfo.InvariantCulture);
}
