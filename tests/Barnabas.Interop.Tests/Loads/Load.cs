using System.Diagnostics;

namespace Barnabas.Interop.Tests.Loads;

/// <summary>
/// An idempotent producer with acks=all and a member of each of some groups, which go on while a test takes brokers away. Whatever their library reports as an error is a
/// failure, and so is a record that is lost, doubled or out of order. Owned by one test.
/// </summary>
internal sealed class Load : IAsyncDisposable
{
    /// <summary>How long clients wait for an answer of a leader that is frozen before they look for another. The defaults, half a minute and more, prove nothing else.</summary>
    public const int RequestTimeoutMs = 5000;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(120);

    private readonly ILoadClient _client;
    private readonly SentRecords _records;
    private readonly GroupProgress[] _groups;
    private readonly Task _producing;
    private readonly Task _consuming;
    private volatile bool _isOver;
    private volatile bool _isRead;
    private volatile int _generation;

    public Load(ILoadClient client, SentRecords records, bool isHeavy, params string[] groups)
    {
        _client = client;
        _records = records;
        _groups = [.. groups.Select(group => new GroupProgress(records, group))];
        _producing = Task.Run(() => isHeavy ? ProduceAsync(inFlight: 400, paceMs: 10) : ProduceAsync(inFlight: 50, paceMs: 50));
        _consuming = Task.WhenAll(_groups.Select(group => Task.Run(() => ConsumeAsync(group))));
    }

    public long Acknowledged => _records.Acknowledged;

    public Failures Failures => _records.Failures;

    /// <summary>Until every partition has acknowledged a record that is sent from now on, and every group has read up to there.</summary>
    /// <param name="withGroups">False to wait for the producer only.</param>
    /// <returns>How long the slowest partition took.</returns>
    public async Task<TimeSpan> GoOnAsync(bool withGroups)
    {
        long started = Stopwatch.GetTimestamp();
        long[] marks = _records.Ends;
        await UntilAsync("every partition acknowledges records", () => _records.IsBeyond(marks));
        TimeSpan pause = Stopwatch.GetElapsedTime(started);
        await UntilAsync("every group reads on", () => !withGroups || _groups.All(group => group.HasReached(marks)));
        return pause;
    }

    /// <summary>Replaces the member of each group by a new one, which has to ask where the group was.</summary>
    public void RenewMembers() => _generation++;

    /// <summary>Ends the producer, and the consumers when they have read everything.</summary>
    public async Task FinishAsync()
    {
        _isOver = true;
        await _producing;
        Failures.AssertNone();
        Assert.Equal(_records.Sent, _records.Acknowledged);
        await UntilAsync("every group reads to the end", () => _groups.All(group => group.HasReached(_records.Ends)));
        _isRead = true;
        await _consuming;
        await AuditAsync();
        Failures.AssertNone();
    }

    public async ValueTask DisposeAsync()
    {
        _isOver = _isRead = true;
        await _client.DisposeAsync();
        await Task.WhenAll(_producing, _consuming);
    }

    /// <param name="inFlight">How many records may wait for their acknowledgement, so brokers that are busy get fewer.</param>
    /// <param name="paceMs">How often they are topped up.</param>
    private async Task ProduceAsync(int inFlight, int paceMs)
    {
        using PeriodicTimer timer = new(TimeSpan.FromMilliseconds(paceMs));
        try
        {
            while (!_isOver)
            {
                for (long free = inFlight - (_records.Sent - _records.Acknowledged); free > 0; free--)
                {
                    (int partition, long value) = _records.Next();
                    _client.Send(partition, value);
                }

                await timer.WaitForNextTickAsync();
            }

            await _client.FlushAsync();
        }
        catch (Exception e)
        {
            Failures.Add($"The producer failed: {e}");
        }
    }

    private async Task ConsumeAsync(GroupProgress group)
    {
        try
        {
            while (!_isRead)
            {
                int generation = _generation;
                await using ILoadMember member = _client.Join(group);
                while (!_isRead && generation == _generation)
                {
                    await member.ReadAsync();
                }
            }
        }
        catch (Exception e)
        {
            Failures.Add($"The consumer of {group.Name} failed: {e}");
        }
    }

    /// <summary>Reads everything once more: what was there for the groups must not have gone since, and nothing may come after the last record.</summary>
    private async Task AuditAsync()
    {
        // One group for each client: Apache Kafka 4.3 answers UNKNOWN_SERVER_ERROR to a member of the consumer protocol that joins a classic group in its first rebalance.
        GroupProgress audit = new(_records, $"audit-{_groups[0].Name}");
        await using ILoadMember auditor = _client.Join(audit);
        await UntilAsync($"{audit.Name} has read everything", async () =>
        {
            // One read takes a few hundred records, and looks are up to a tenth of a second apart.
            for (long started = Stopwatch.GetTimestamp(); !audit.HasReached(_records.Ends) && Stopwatch.GetElapsedTime(started).TotalSeconds < 1;)
            {
                await auditor.ReadAsync();
            }

            return audit.HasReached(_records.Ends);
        });
        await auditor.ReadAsync();
    }

    private Task UntilAsync(string what, Func<bool> reached) => UntilAsync(what, () => Task.FromResult(reached()));

    private async Task UntilAsync(string what, Func<Task<bool>> reached)
    {
        try
        {
            await Poll.UntilAsync(what, Patience, () =>
            {
                Failures.AssertNone();
                return reached();
            });
        }
        catch (TimeoutException e)
        {
            Assert.Fail($"{e.Message} {_records.Acknowledged} of {_records.Sent} records are acknowledged. {string.Join("; ", (object[])_groups)}.");
        }
    }
}
