using Barnabas.Client.Administration;
using Barnabas.Client.Errors;
using Barnabas.Protocol.Diagnostics;
using Barnabas.Protocol.Errors;
using Barnabas.Tools.Balancing;
using Barnabas.Tools.Running;
using Microsoft.Extensions.Logging;

namespace Barnabas.Cli.Kubernetes;

/// <summary>A hook's connection, log and retries. Retries have no limit, because Helm has one. Owned by one run.</summary>
internal sealed class HookRun(Invocation run)
{
    private const int CallTimeoutMs = 15_000;

    private static readonly TimeSpan Backoff = TimeSpan.FromSeconds(1);

    private string? _lastLine;

    public Invocation Run => run;

    public PodFiles Files { get; } = new();

    public static AdminOptions OptionsOf(PodFiles files, Release release, ILoggerFactory logging, TimeProvider time) =>
        AdminOptions.FromProperties(files.ClientProperties(release), logging) with
        {
            Time = time,
            RequestTimeoutMs = CallTimeoutMs,
            DefaultApiTimeoutMs = CallTimeoutMs,
        };

    public AdminOptions OptionsOf(Release release) => OptionsOf(Files, release, run.Context.Logging, run.Context.Time);

    public Task<PodStatus[]> AskAsync(Release release, IEnumerable<int> ids) => PodStatus.AskAsync(release, Files, ids, run.Cancellation);

    public void Tell(string line)
    {
        if (line != _lastLine)
        {
            _lastLine = line;
            run.Results.Tell(PrintableText.Line(line));
            run.Out.Flush();
        }
    }

    public async Task WaitAsync(string reason)
    {
        Tell($"Waiting: {reason.TrimEnd('.')}.");
        await Task.Delay(Backoff, run.Context.Time, run.Cancellation).ConfigureAwait(false);
    }

    public async Task RetryAsync(Func<Task> step)
    {
        while (true)
        {
            try
            {
                await step().ConfigureAwait(false);
                return;
            }
            catch (Exception failure) when (CanStopTool.IsTransient(failure) || IsOvertaken(failure))
            {
                await WaitAsync(failure.Message).ConfigureAwait(false);
            }
        }
    }

    /// <summary>A change was made although its response was lost, or a partition is being moved.</summary>
    private static bool IsOvertaken(Exception failure) =>
        failure is KafkaException { Code: ErrorCode.VoterNotFound or ErrorCode.DuplicateVoter or ErrorCode.ReassignmentInProgress };
}
