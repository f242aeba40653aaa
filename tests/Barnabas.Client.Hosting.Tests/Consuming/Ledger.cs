using Barnabas.Client.Consuming;

namespace Barnabas.Client.Hosting.Tests.Consuming;

/// <summary>The records that handlers have finished, in that order, across the instances of a service. Thread-safe.</summary>
internal sealed class Ledger
{
    private readonly List<(Instance By, ConsumerRecord<string, string> Record)> _entries = [];

    public int[] Numbers => [.. Entries.Select(static entry => entry.Record.Number())];

    private (Instance By, ConsumerRecord<string, string> Record)[] Entries
    {
        get
        {
            lock (_entries)
            {
                return [.. _entries];
            }
        }
    }

    public Task Add(Instance by, params IEnumerable<ConsumerRecord<string, string>> records)
    {
        // A dead handler must not return, or its record is committed over a connection that the kill has yet to close.
        TaskCompletionSource done = new();
        by.Do(() =>
        {
            lock (_entries)
            {
                _entries.AddRange(records.Select(record => (by, record)));
            }

            done.SetResult();
        });
        return done.Task;
    }

    public ConsumerRecord<string, string>[] Of(Instance by) => [.. Entries.Where(entry => entry.By == by).Select(static entry => entry.Record)];

    public Task HasAsync(int count) => Poll.UntilAsync($"{count} records are handled", Cluster.Bound, () => Entries.Length >= count);

    /// <summary>Each instance has handled each key in order, and so have all together if duplicates are left out.</summary>
    public void AssertOrder(Func<ConsumerRecord<string, string>, object> keyOf)
    {
        var entries = Entries;
        Assert.All(
            entries.DistinctBy(static entry => entry.Record.Value).GroupBy(entry => keyOf(entry.Record), static entry => entry.Record.Offset), AssertRising);
        Assert.All(entries.GroupBy(entry => (entry.By, keyOf(entry.Record)), static entry => entry.Record.Offset), AssertRising);
    }

    private static void AssertRising(IEnumerable<long> offsets) => Assert.Equal(offsets.Distinct().Order(), offsets);
}
