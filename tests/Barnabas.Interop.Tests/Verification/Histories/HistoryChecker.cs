namespace Barnabas.Interop.Tests.Verification.Histories;

/// <summary>
/// Finds the anomalies of a history, from nothing but what the clients saw. The history has each process's operations in their order, and includes a reading of all
/// partitions to their end.
/// </summary>
internal sealed class HistoryChecker
{
    private readonly IReadOnlyList<Operation> _history;
    private readonly List<(int Operation, Step.Sent Record)> _sends;
    private readonly List<(int Operation, Step.Polled Record)> _polls;
    private readonly Dictionary<(int Partition, long Value), int> _writers;

    /// <summary>The records that anybody has read, by partition and in the order of their offsets.</summary>
    private readonly ILookup<int, Step.Polled> _logs;

    /// <summary>The place of each offset in <see cref="_logs"/>. Offsets themselves have gaps, for markers and aborted records.</summary>
    private readonly Dictionary<(int Partition, long Offset), int> _ranks;

    private HistoryChecker(IReadOnlyList<Operation> history)
    {
        _history = history;
        _sends = [.. history.SelectMany(static (operation, index) => operation.Sends.Select(record => (index, record)))];
        _polls = [.. history.SelectMany(static (operation, index) => operation.Polls.Select(record => (index, record)))];
        _writers = _sends.ToDictionary(static send => (send.Record.Partition, send.Record.Value), static send => send.Operation);
        _logs = _polls.Select(static poll => poll.Record)
            .DistinctBy(static record => (record.Partition, record.Offset))
            .OrderBy(static record => record.Offset)
            .ToLookup(static record => record.Partition);
        _ranks = _logs.SelectMany(static log => log.Select(static (record, rank) => ((record.Partition, record.Offset), rank))).ToDictionary();
    }

    public static IReadOnlyList<Finding> Check(IReadOnlyList<Operation> history)
    {
        HistoryChecker checker = new(history);
        return [.. checker.Places(), .. checker.Reads(), .. checker.Losses(), .. checker.PollOrder(), .. checker.SendOrder(), .. checker.Dependencies()];
    }

    /// <summary>Everybody has to agree on which value is where.</summary>
    private IEnumerable<Finding> Places()
    {
        var acknowledged = from send in _sends
                           where send.Record.Offset is not null
                           select (send.Operation, Record: new Step.Polled(send.Record.Partition, send.Record.Offset!.Value, send.Record.Value));
        Dictionary<(int, long), long> values = [], offsets = [];
        foreach (var (operation, (partition, offset, value)) in acknowledged.Concat(_polls).DistinctBy(static seen => seen.Record))
        {
            if (!values.TryAdd((partition, offset), value))
            {
                yield return new(Anomaly.InconsistentOffsets, operation, $"offset {offset} of partition {partition} has {values[(partition, offset)]} and {value}");
            }

            if (!offsets.TryAdd((partition, value), offset))
            {
                yield return new(Anomaly.Duplicate, operation, $"{value} is at offsets {offsets[(partition, value)]} and {offset} of partition {partition}");
            }
        }
    }

    private IEnumerable<Finding> Reads()
    {
        foreach (var (reader, record) in _polls)
        {
            if (WriterOf(record) is not { } writer)
            {
                yield return new(Anomaly.UnwrittenRead, reader, $"{record}");
            }
            else if (writer == reader || _history[writer].Outcome == Outcome.Aborted)
            {
                yield return new(writer == reader ? Anomaly.PrecommittedRead : Anomaly.AbortedRead, reader, $"{record} of operation {writer}");
            }
        }
    }

    private IEnumerable<Finding> Losses()
    {
        var read = _polls.Select(static poll => (poll.Record.Partition, poll.Record.Value)).ToHashSet();
        foreach (var (writer, record) in _sends.Where(send => !IsRead(send.Record)))
        {
            if (_history[writer].Sends.Any(IsRead))
            {
                yield return new(Anomaly.TornTransaction, writer, $"{record} is missing");
            }

            if (_history[writer].Outcome == Outcome.Committed)
            {
                yield return new(record.Offset <= _logs[record.Partition].LastOrDefault()?.Offset ? Anomaly.LostWrite : Anomaly.Unseen, writer, $"{record}");
            }
        }

        bool IsRead(Step.Sent record) => read.Contains((record.Partition, record.Value));
    }

    private IEnumerable<Finding> PollOrder()
    {
        Dictionary<string, int> rebalances = [];
        Dictionary<(string Process, int Partition), (int Operation, int Rebalances, long Offset)> positions = [];
        foreach (var (index, process, step) in _history.SelectMany(static (operation, index) => operation.Steps.Select(step => (index, operation.Process, step))))
        {
            int rebalanced = rebalances[process] = rebalances.GetValueOrDefault(process) + (step is Step.Rebalanced ? 1 : 0);
            if (step is not Step.Polled(var partition, var offset, _))
            {
                continue;
            }

            if (positions.TryGetValue((process, partition), out var last) && Distance(partition, last.Offset, offset) != 1)
            {
                var anomaly = last.Rebalances != rebalanced ? Anomaly.RebalanceJump : (IsAhead: offset > last.Offset, IsInternal: last.Operation == index) switch
                {
                    (IsAhead: true, IsInternal: false) => Anomaly.PollSkip,
                    (IsAhead: true, IsInternal: true) => Anomaly.InternalPollSkip,
                    (IsAhead: false, IsInternal: false) => Anomaly.NonmonotonicPoll,
                    (IsAhead: false, IsInternal: true) => Anomaly.InternalNonmonotonicPoll,
                };
                yield return new(anomaly, index, $"{process} reads offset {offset} of partition {partition} after {last.Offset}");
            }

            positions[(process, partition)] = (index, rebalanced, offset);
        }
    }

    private IEnumerable<Finding> SendOrder()
    {
        Dictionary<(string Process, int Partition), (int Operation, long Offset)> positions = [];
        foreach (var (index, record) in _sends)
        {
            if (record is not (var partition, { } offset, _))
            {
                continue;
            }

            string process = _history[index].Process;
            if (positions.TryGetValue((process, partition), out var last) && (offset <= last.Offset || (last.Operation == index && Distance(partition, last.Offset, offset) > 1)))
            {
                var anomaly = offset <= last.Offset ? Anomaly.NonmonotonicSend : Anomaly.InternalSendSkip;
                yield return new(anomaly, index, $"{process} writes offset {offset} of partition {partition} after {last.Offset}");
            }

            positions[(process, partition)] = (index, offset);
        }
    }

    /// <summary>An operation depends on those whose records it reads, and on those whose records precede its own.</summary>
    private IEnumerable<Finding> Dependencies()
    {
        var reads = Edges(_polls.Select(poll => (WriterOf(poll.Record), (int?)poll.Operation)));
        var writes = Edges(_logs.SelectMany(log => log.Zip(log.Skip(1), (earlier, later) => (WriterOf(earlier), WriterOf(later)))));
        return [.. CyclesOf(Anomaly.ReadCycle, reads, reads), .. CyclesOf(Anomaly.WriteCycle, writes, writes), .. CyclesOf(Anomaly.WriteReadCycle, [.. reads, .. writes], reads)];

        static List<(int, int)> Edges(IEnumerable<(int? From, int? To)> pairs) =>
            [.. pairs.Where(static pair => pair is (not null, not null) && pair.From != pair.To).Select(static pair => (pair.From!.Value, pair.To!.Value)).Distinct()];
    }

    /// <summary>Reports each set of operations that depend on each other, if one of the <paramref name="through"/> edges is part of it.</summary>
    private IEnumerable<Finding> CyclesOf(Anomaly anomaly, List<(int From, int To)> edges, List<(int From, int To)> through)
    {
        int[] components = Cycles.Components(_history.Count, edges);
        return through.Where(edge => components[edge.From] == components[edge.To])
            .DistinctBy(edge => components[edge.From])
            .Select(edge => new Finding(anomaly, edge.To, $"it comes both before and after operation {edge.From}"));
    }

    private int? WriterOf(Step.Polled record) => _writers.TryGetValue((record.Partition, record.Value), out int writer) ? writer : null;

    /// <summary>How many visible records an offset is after another; null if one of them was never read.</summary>
    private int? Distance(int partition, long from, long to) =>
        _ranks.TryGetValue((partition, from), out int first) && _ranks.TryGetValue((partition, to), out int second) ? second - first : null;
}
