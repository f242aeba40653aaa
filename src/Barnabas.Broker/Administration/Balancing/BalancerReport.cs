using Barnabas.Broker.History;
using Barnabas.Broker.Metrics;
using Barnabas.Metadata.Balancing;
using Barnabas.Protocol.Diagnostics;
using Barnabas.Protocol.History;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Balancing;

/// <summary>Reports what the loop does to the log, to <c>why</c> and to the metrics. Written by the loop, read by any thread.</summary>
internal sealed partial class BalancerReport(NodeHistory history, ILogger logger)
{
    /// <summary>One cause may concern every partition.</summary>
    private const int MaxStanding = 100;

    private static readonly State StandingBy = new(["the balancer is on standby"]);

    private volatile State _state = StandingBy;
    private HashSet<Remark> _standing = [];
    private long _completed;
    private long _cancelled;

    /// <summary>Never empty. It names no partition, because a reader may not be allowed to see its topic.</summary>
    public IEnumerable<string> Status => _state.Lines;

    public void DeclareMetrics(Instruments instruments)
    {
        instruments.Gauge("barnabas.balancer.active", "1 on the broker whose balancer is in charge.", () => _state.IsActive ? 1 : 0);
        instruments.Gauge("barnabas.balancer.pending_partitions", "Partitions that the balancer still has to move.", () => _state.Partitions);
        instruments.Gauge("barnabas.balancer.pending_bytes", "Bytes that the balancer still has to copy.", () => _state.Bytes);
        instruments.Gauge("barnabas.balancer.refusals", "What the balancer should do and cannot; barnabas why balancer has the reasons.", () => _state.Refusals);
        instruments.Total("barnabas.balancer.moves", "Moves that the balancer has completed.", () => Interlocked.Read(ref _completed));
        instruments.Total("barnabas.balancer.cancellations", "Moves that the balancer has cancelled.", () => Interlocked.Read(ref _cancelled));
    }

    public void StandBy() => _state = StandingBy;

    public void OnFailure(BalancingException failure)
    {
        if (_standing.Count < 2 * MaxStanding && _standing.Add(new Remark(null, failure.Message)))
        {
            Log(failure.IsRetriable ? LogLevel.Information : LogLevel.Warning, failure.Message);
        }

        _state = _state with
        {
            Lines = ["the balancer's last round has failed; this broker's log has the cause"],
            Refusals = Math.Max(1, _state.Refusals),
        };
    }

    public void OnRound(string mode, Round round)
    {
        Interlocked.Add(ref _completed, round.Completed);
        Interlocked.Add(ref _cancelled, round.Cancellations.Count);
        round.Events.ForEach(remark => Add(LogLevel.Information, remark));
        HashSet<Remark> standing = [.. round.Refusals.Concat(round.Waits).Concat(round.Notes).Take(MaxStanding)];
        foreach (Remark remark in standing.Except(_standing))
        {
            Add(round.Refusals.Contains(remark) ? LogLevel.Warning : LogLevel.Information, remark);
        }

        _standing = standing;
        string summary = $"the balancer is in charge (mode {mode}), with {Wording.Count(round.PartitionsLeft, "partition")} "
            + $"to move and {Wording.Count(round.Refusals.Count, "refusal")}";
        _state = new State([summary], IsActive: true, round.PartitionsLeft, round.BytesLeft, round.Refusals.Count);
    }

    private void Add(LogLevel level, Remark remark)
    {
        Log(level, HistoryText.Printable(remark.ToString()));
        history.AddOfBalancer(remark.Partition?.Topic, remark.Partition?.Index ?? -1, remark.Text);
    }

    [LoggerMessage(Message = "Balancer: {Text}")]
    private partial void Log(LogLevel level, string text);

    private sealed record State(string[] Lines, bool IsActive = false, int Partitions = 0, long Bytes = 0, int Refusals = 0);
}
