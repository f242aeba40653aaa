using System.Runtime.CompilerServices;
using Barnabas.Interop.Tests.Verification.Histories;

namespace Barnabas.Interop.Tests.Verification;

/// <summary>
/// Sends and polls at random on a thread of its own, and records what it sees. After an error it aborts and goes on. If that fails too, and now and then in the middle of
/// a transaction, it drops its clients and starts new ones.
/// </summary>
internal sealed class Worker(string bootstrap, Role role, Recorder recorder, Random random)
{
    private const int MostSteps = 6;
    private const int OperationsPerCrash = 200;
    private const int OperationsPerAbort = 6;

    /// <summary>Leaves the brokers their share of a small machine.</summary>
    private static readonly TimeSpan Pace = TimeSpan.FromMilliseconds(40);

    private readonly long[] _positions = new long[Role.Partitions];
    private volatile string _lastCall = "nothing";
    private int _lives;
    private int _writes;

    public string Name => role.Name;

    /// <summary>How many operations have committed records.</summary>
    public int Writes => Volatile.Read(ref _writes);

    private string Process => $"{role.Name}/{_lives}";

    public void Run(CancellationToken ending)
    {
        while (!ending.IsCancellationRequested)
        {
            _lives++;
            using ISession session = role.IsLibrdkafka ? new LibrdkafkaSession(bootstrap, role, _positions, recorder) : new OurSession(bootstrap, role, _positions);
            bool isAlive = !role.HasTransactions || Try(session.InitTransactions);
            while (isAlive && !ending.WaitHandle.WaitOne(Pace))
            {
                List<Step> steps = [];
                (Outcome outcome, isAlive) = role.HasTransactions ? Transact(session, steps) : ActAlone(session, steps);
                Record(new(Process, outcome, [.. steps]));
            }
        }
    }

    public override string ToString() => $"{Process} has last called {_lastCall}";

    private (Outcome Outcome, bool IsAlive) ActAlone(ISession session, List<Step> steps) => Act(session, steps, 1) ? (Outcome.Committed, true) : (Outcome.Unknown, true);

    private (Outcome Outcome, bool IsAlive) Transact(ISession session, List<Step> steps)
    {
        if (!Try(session.Begin))
        {
            return (Outcome.Aborted, false);
        }

        bool isWhole = Act(session, steps, 1 + random.Next(MostSteps)) && SendOffsets(session, steps);
        if (random.Next(OperationsPerCrash) == 0)
        {
            recorder.Note($"{Process} crashes");
            return (Outcome.Aborted, false);
        }

        if (!isWhole || random.Next(OperationsPerAbort) == 0)
        {
            return (Outcome.Aborted, Try(session.Abort));
        }

        return Try(session.Commit) ? (Outcome.Committed, true) : (Outcome.Unknown, false);
    }

    /// <summary>Takes some steps, with several records in flight at once. Returns whether all have succeeded.</summary>
    private bool Act(ISession session, List<Step> steps, int count)
    {
        List<(int Index, Step.Sent Record, Task<long> Offset)> sends = [];
        bool isWhole = true;
        for (int i = 0; i < count; i++)
        {
            if (random.Next(3) == 0)
            {
                isWhole &= Try(() => session.Poll(steps));
            }
            else
            {
                Step.Sent record = new(random.Next(Role.Partitions), null, recorder.NextValue());
                sends.Add((steps.Count, record, session.SendAsync(record.Partition, record.Value)));
                steps.Add(record);
            }
        }

        foreach (var (index, record, sending) in sends)
        {
            isWhole &= Try(() => steps[index] = record with { Offset = sending.GetAwaiter().GetResult() is >= 0 and var offset ? offset : null });
        }

        return isWhole;
    }

    private bool SendOffsets(ISession session, List<Step> steps)
    {
        Step.Polled[] last = [.. steps.OfType<Step.Polled>().Reverse().DistinctBy(static record => record.Partition)];
        return !role.Subscribes || last.Length == 0 || Try(() => session.SendOffsets(last));
    }

    private void Record(Operation operation)
    {
        recorder.Add(operation);
        foreach (var record in operation.Polls)
        {
            _positions[record.Partition] = record.Offset + 1;
        }

        if (operation.Outcome == Outcome.Committed && operation.Sends.Any())
        {
            Interlocked.Increment(ref _writes);
        }
    }

    /// <summary>Errors of the cluster are expected. Any other exception is a bug, and fails the run.</summary>
    private bool Try(Action call, [CallerArgumentExpression(nameof(call))] string name = "")
    {
        _lastCall = name;
        try
        {
            call();
            return true;
        }
        catch (Exception failure) when (failure is Client.Errors.KafkaException or global::Confluent.Kafka.KafkaException)
        {
            recorder.Note($"{Process}: {failure.Message}");
            return false;
        }
    }
}
