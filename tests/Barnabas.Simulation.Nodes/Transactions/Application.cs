namespace Barnabas.Simulation.Nodes.Transactions;

/// <summary>
/// Runs transactions under one transactional id. Its producers commit, abort, stall and crash, and each successor may be another kind of client. Sometimes the last one
/// goes on beside its successor until it is fenced.
/// </summary>
internal sealed class Application(string id, Dialect[] dialects, Client client, Client echo, Routes routes, TransactionLedger ledger)
{
    private const int MostRecords = 5;

    private Producer? _latest;
    private bool _isFinishing;

    public string Id => id;

    public int MostRecordsPerBatch { get; init; } = 1;

    /// <summary>Whether it has committed a transaction since <see cref="Finish"/>, and left the next one for the coordinator to abort.</summary>
    public bool HasFinished { get; private set; }

    /// <summary>Starts a new producer.</summary>
    public void Start()
    {
        Dialect dialect = dialects[client.Random.Next(dialects.Length)];
        client.Log($"{id} starts as {dialect.Name}");
        Producer producer = _latest = new(id, dialect, client, echo, routes, ledger);
        client.Start(async () =>
        {
            await RunAsync(producer);
            if (producer == _latest && !HasFinished)
            {
                Start();
            }
        });
    }

    public void Finish() => _isFinishing = true;

    private async Task RunAsync(Producer producer)
    {
        bool isAlive = await producer.InitAsync();
        while (isAlive)
        {
            bool isLast = _isFinishing;
            Attempt attempt = ledger.Begin(id);
            isAlive = await TransactAsync(producer, attempt) && (!producer.NeedsEpoch || await producer.InitAsync());
            if (isAlive && isLast && attempt.IsCommitted)
            {
                await WriteAsync(producer, ledger.Begin(id));
                await producer.CheckOffsetAsync();
                HasFinished |= producer == _latest;
                return;
            }

            if (isAlive && client.Chance(30))
            {
                await producer.CheckOffsetAsync();
            }
        }
    }

    /// <summary>Returns whether the producer can go on.</summary>
    private async Task<bool> TransactAsync(Producer producer, Attempt attempt)
    {
        bool isWritten = await WriteAsync(producer, attempt);
        switch (_isFinishing ? -1 : client.Random.Next(40))
        {
            case 0:
                client.Log($"{id} crashes");
                return false;
            case 1 or 2 when producer == _latest:
                Start();
                await client.PauseAsync(TimeSpan.FromMilliseconds(200));
                break;
            case 3:
                await client.PauseAsync(TimeSpan.FromMilliseconds(1.5 * Producer.TimeoutMs));
                break;
        }

        attempt.MayCommit = isWritten && client.Chance(75);
        client.Log($"{(attempt.MayCommit ? "commits" : "aborts")} {attempt}");
        bool hasEnded = await producer.EndAsync(attempt.MayCommit);
        attempt.IsCommitted = hasEnded && attempt.MayCommit;
        return hasEnded;
    }

    private async Task<bool> WriteAsync(Producer producer, Attempt attempt)
    {
        client.Log($"begins {attempt}");
        for (int left = client.Random.Next(MostRecords); left >= 0; left--)
        {
            int records = MostRecordsPerBatch == 1 ? 1 : client.Random.Next(1, MostRecordsPerBatch + 1);
            int[] values = [.. Enumerable.Range(0, records).Select(_ => ledger.NewRecord(attempt))];
            if (!await producer.SendAsync(client.Random.Next(Routes.Partitions), values, isLate: client.Chance(4)))
            {
                return false;
            }

            await client.PauseAsync(TimeSpan.FromMilliseconds(200));
        }

        attempt.HasOffset = client.Chance(50);
        return !attempt.HasOffset || await producer.SendOffsetAsync(attempt.Number);
    }
}
