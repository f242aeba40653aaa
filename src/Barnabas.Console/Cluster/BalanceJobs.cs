using Barnabas.Metadata.Balancing;
using Barnabas.Operations.Balancing;
using Barnabas.WebConsole.Sessions;

namespace Barnabas.WebConsole.Cluster;

/// <summary>
/// Follows a drain or a cancellation to its end after the request has returned, with the rights of the user who asked.
/// For the cluster, it is a command like <c>barnabas drain</c>, so a new job replaces the last. Thread-safe.
/// </summary>
internal sealed class BalanceJobs : IAsyncDisposable
{
    private const string SessionEnded =
        "Stopped, because your session ended. Only the moves in progress go on, and their throttle stays. When they have ended, start again or choose Finish.";

    private readonly CancellationTokenSource _closing = new();
    private readonly Lock _gate = new();
    private Task _running = Task.CompletedTask;
    private volatile Job? _last;

    /// <summary>Only the job's own user sees the notes, because they name partitions.</summary>
    public Status? StatusFor(Session session) => _last switch
    {
        { Status: { } status } job when job.User == session.User => status,
        { Status: { IsRunning: true } status } => status with { Notes = [] },
        _ => null,
    };

    /// <summary>Returns when the job is in the journal, which stops any earlier one. A job with a token ends with its session.</summary>
    /// <param name="session">The session of the user who has asked.</param>
    /// <param name="title">The heading of the job's status.</param>
    /// <param name="goals">What the job is to achieve.</param>
    /// <param name="warnings">Shown while the job runs.</param>
    /// <param name="success">What the page says afterwards; null for nothing.</param>
    public async Task StartAsync(Session session, string title, Goals goals, string[] warnings, string? success = null)
    {
        var stopping = CancellationTokenSource.CreateLinkedTokenSource(_closing.Token, session.Grant?.Closed ?? default);
        BalanceWork work = session.OpenBalancer(stopping.Token);
        CommandEntry command;
        try
        {
            // The first moves need the partitions' write rates.
            ClusterSnapshot cluster = await (goals.IsCancelling ? work.ReadAsync() : work.MeasureAsync());
            command = await work.BeginAsync(cluster, goals);
        }
        catch
        {
            await work.DisposeAsync();
            stopping.Dispose();
            throw;
        }

        var started = new Status(title, IsRunning: true, PartitionsLeft: null, warnings);
        var job = new Job(session.User) { Status = started };
        lock (_gate)
        {
            _last = job;
            session.Job = Task.Run(FollowAsync);
            _running = Task.WhenAll(_running, session.Job);
        }

        async Task FollowAsync()
        {
            using (stopping)
            await using (work)
            {
                try
                {
                    await work.FinishAsync(command, goals, Show);
                    job.Status = success is null ? null : started with { IsRunning = false, IsDone = true, Notes = [success] };
                }
                catch (Exception failure)
                {
                    // No request waits for the job, so the cluster page reports every failure.
                    job.Status = started with { IsRunning = false, Notes = [stopping.IsCancellationRequested ? SessionEnded : failure.Message] };
                }
            }
        }

        void Show(Round round) => job.Status = started with
        {
            PartitionsLeft = round.PartitionsLeft,
            Notes = [.. warnings, .. BalanceText.Few([.. round.Refusals, .. round.Waits])],
        };
    }

    /// <summary>Forgets a job that has ended, once its user has read the outcome.</summary>
    public void Dismiss(Session session)
    {
        if (_last is { Status.IsRunning: false } job && job.User == session.User)
        {
            job.Status = null;
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _closing.CancelAsync();
        await Volatile.Read(ref _running);
    }

    /// <summary>A job that runs, has failed, or is done.</summary>
    internal sealed record Status(string Title, bool IsRunning, int? PartitionsLeft, string[] Notes, bool IsDone = false);

    private sealed record Job(string? User)
    {
        public Status? Status { get; set; }
    }
}
