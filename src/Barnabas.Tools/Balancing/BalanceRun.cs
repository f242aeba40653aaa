using Barnabas.Client.Administration;
using Barnabas.Metadata.Balancing;
using Barnabas.Operations.Balancing;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Balancing;

/// <summary>The balancer's work for a command, which waits for it and shows its progress. Owned by one run.</summary>
internal sealed class BalanceRun(Invocation run, AdminOptions options)
    : BalanceWork(options, run.Context.Time, run.Context.Random, run.Cancellation)
{
    public static async Task<BalanceRun> OpenAsync(Invocation run, Connection connection) =>
        new(run, await connection.AdminOptionsAsync(run.Parsed, run.Context, run.Cancellation).ConfigureAwait(false));

    /// <inheritdoc cref="BalanceWork.FinishAsync"/>
    public async Task<Round> ExecuteAsync(ClusterSnapshot cluster, Goals goals)
    {
        CommandEntry command = await BeginAsync(cluster, goals).ConfigureAwait(false);
        try
        {
            using var progress = new BalanceProgress(run);
            return await FinishAsync(command, goals, progress.Show).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (Cancellation.IsCancellationRequested)
        {
            throw new ToolException($"Interrupted. {BalanceText.MovesGoOn}");
        }
    }
}
