using Barnabas.Client.Administration;
using Barnabas.Client.Errors;
using Barnabas.Metadata.Status;
using Barnabas.Operations;
using Barnabas.Operations.Status;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Clusters;

/// <summary><c>barnabas cluster status</c> for a cluster at an address. Stateless.</summary>
internal static class StatusRun
{
    /// <summary>The probe of other commands waits longer, for a broker that is starting.</summary>
    private static readonly TimeSpan ProbeTimeout = TimeSpan.FromSeconds(8);

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(500);

    /// <summary>The values are the exit codes.</summary>
    private enum Verdict
    {
        Healthy = 0,
        Unhealthy = 1,
        Unknown = 2,
    }

    public static async Task<int> RunAsync(Invocation run, Connection connection, long? waitMs)
    {
        try
        {
            ClusterStatus status = await WaitAsync(run, waitMs ?? 0, () => ConnectAsync(run, connection)).ConfigureAwait(false);
            Verdict verdict = Show(run, connection.NameOf(run.Parsed), status);
            return waitMs is null ? (int)verdict : EndWait(run, status);
        }
        catch (Exception failure) when (failure is KafkaException or OperationException or UsageException)
        {
            run.Context.Error.WriteLine($"The cluster's health is unknown. {failure.Message}");
            if (run.Results.Form == OutputForm.Json)
            {
                run.Results.Show(ListingOf(Verdict.Unknown, status: null, [failure.Message]), isWide: true);
            }

            return (int)Verdict.Unknown;
        }
    }

    public static async Task<ClusterStatus> CheckAsync(Invocation run, AdminOptions options)
    {
        await using var check = new StatusCheck(options, run.Context.Random);
        return await check.RunAsync(run.Cancellation).ConfigureAwait(false);
    }

    /// <summary>Repeats the check until the cluster has settled. Once the time is up, returns or throws the last result.</summary>
    public static async Task<ClusterStatus> WaitAsync(Invocation run, long waitMs, Func<Task<StatusCheck>> connect)
    {
        long start = run.Context.Time.GetTimestamp();
        while (true)
        {
            try
            {
                await using StatusCheck check = await connect().ConfigureAwait(false);
                ClusterStatus status = await check.RunAsync(run.Cancellation).ConfigureAwait(false);
                if (status.IsSettled || IsOver())
                {
                    return status;
                }
            }
            catch (Exception failure) when (failure is KafkaException or OperationException && !IsOver())
            {
                // The node may be starting. The last attempt reports its failure.
            }

            await Task.Delay(Interval, run.Context.Time, run.Cancellation).ConfigureAwait(false);
        }

        bool IsOver() => run.Context.Time.GetElapsedTime(start).TotalMilliseconds >= waitMs;
    }

    /// <summary>Returns the exit code of a single check. The caller may know of a problem that the brokers have not noticed yet.</summary>
    public static int ExitCodeOf(ClusterStatus? status, bool hasProblem) =>
        (int)(status is not null && hasProblem ? Verdict.Unhealthy : VerdictOf(status));

    /// <summary>Returns the exit code of a wait, and explains a 0 beside warnings. Null stands for no response.</summary>
    public static int EndWait(Invocation run, ClusterStatus? status)
    {
        if (status is not { IsSettled: true })
        {
            return (int)VerdictOf(status);
        }

        if (status.Problems.Count > 0)
        {
            string codes = string.Join(", ", status.Problems.Select(static problem => problem.Code).Distinct());
            run.Out.Flush();
            run.Context.Error.WriteLine($"--wait exits with 0, because these problems do not block a rolling restart: {codes}.");
        }

        return (int)Verdict.Healthy;
    }

    private static Verdict VerdictOf(ClusterStatus? status) => status switch
    {
        { Problems.Count: > 0 } => Verdict.Unhealthy,
        null or { Unchecked.Count: > 0 } => Verdict.Unknown,
        _ => Verdict.Healthy,
    };

    private static async Task<StatusCheck> ConnectAsync(Invocation run, Connection connection)
    {
        using var timeout = new CancellationTokenSource(ProbeTimeout, run.Context.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, run.Cancellation);
        try
        {
            return await connection.OpenAsync(
                run.Parsed,
                run.Context,
                options => new StatusCheck(options, run.Context.Random),
                static check => check.BeginConnecting(),
                isNodeFile: false,
                either.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (timeout.IsCancellationRequested)
        {
            throw new ToolException($"{connection.NameOf(run.Parsed)} accepts connections, but does not respond. Try another broker.");
        }
    }

    private static Verdict Show(Invocation run, string name, ClusterStatus status)
    {
        Verdict verdict = VerdictOf(status);
        if (run.Results.Form == OutputForm.Json)
        {
            run.Results.Show(ListingOf(verdict, status, status.Unchecked), isWide: true);
        }
        else
        {
            run.Results.Tell(StatusText.SummaryOf(status).Prepend($"Cluster     {status.ClusterId} at {name}"));
            StatusText.Write(run.Out, status);
        }

        return verdict;
    }

    private static Listing ListingOf(Verdict verdict, ClusterStatus? status, IReadOnlyList<string> gaps)
    {
        var listing = new Listing(
            "Cluster", "Status", "Cluster Id", "Brokers", "Brokers Up", "Controller", "Partitions", "Backup Age Ms", "Mirror Age Ms",
            "Problems", "Unchecked", "Notices");
        return listing.Add(
            $"{verdict}".ToLowerInvariant(),
            status?.ClusterId,
            status?.Facts.Brokers.Count,
            status?.Facts.Brokers.Count(static broker => broker.Value == BrokerState.Up),
            status?.Controller.Id,
            status?.Topics.Values.Sum(),
            status?.BackupAgeMs,
            status?.MirrorAgeMs,
            StatusText.ListingOf(status?.Problems ?? []),
            gaps,
            StatusText.ListingOf(status?.Notices ?? []));
    }
}
