using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Configs;
using Barnabas.Client.Errors;
using Barnabas.Operations.Declaring;
using Barnabas.Operations.Settings;
using Barnabas.Operations.Topics;
using Barnabas.Protocol.Errors;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Running;
using Barnabas.Tools.Topics;

namespace Barnabas.Tools.Declaring;

/// <summary>Makes the changes of a plan, and waits until the cluster shows them. Used once.</summary>
/// <param name="run">The run.</param>
/// <param name="admin">The caller's client.</param>
/// <param name="planned">The plan, which has been checked.</param>
/// <param name="planAgain">Reads the cluster and plans again, without comparing passwords.</param>
internal sealed class PlanRun(Invocation run, AdminClient admin, FilePlan planned, Func<Task<FilePlan>> planAgain)
{
    private const int MaxReasons = 20;

    private static readonly TimeSpan ReadBackoff = TimeSpan.FromMilliseconds(200), ReadTimeout = TimeSpan.FromSeconds(30);

    private readonly List<string> _made = [];
    private readonly List<string> _failures = [];

    /// <summary>Ends the command if there is any reason.</summary>
    /// <exception cref="ToolException">There is a reason.</exception>
    public static void Stop(IReadOnlyCollection<string> reasons, string outcome)
    {
        if (reasons.Count > 0)
        {
            string more = reasons.Count > MaxReasons ? $"There are {reasons.Count - MaxReasons} more. " : "";
            throw new ToolException([.. reasons.Take(MaxReasons), more + outcome]);
        }
    }

    public async Task RunAsync()
    {
        Dictionary<string, string?> claims = planned.ClaimsDuring();
        await RecordAsync(claims).ConfigureAwait(false);
        await ChangeAsync().ConfigureAwait(false);

        FilePlan shown = await AwaitShownAsync(next => next.Plan.IsEmpty && next.Shows(claims)).ConfigureAwait(false);
        if (shown.ClaimsAfter() is { Count: > 0 } final)
        {
            await RecordAsync(final).ConfigureAwait(false);
            await AwaitShownAsync(next => next.Shows(final)).ConfigureAwait(false);
        }
    }

    private async Task ChangeAsync()
    {
        var steps = new PlanSteps(admin, planned.Plan, Note, run.Cancellation);

        // Rules may have to allow the topics. A new user never has what a new ACL denies, and nothing is revoked before all is granted.
        Func<Task<bool>>[] order =
        [
            steps.ChangeRulesAsync, steps.ChangeTopicSettingsAsync, steps.CreateTopicsAsync, steps.GrowTopicsAsync, steps.AddAclsAsync,
            steps.ChangeQuotasAsync, steps.SetPasswordsAsync, DeleteTopicsAsync, steps.WithdrawUsersAsync, steps.WithdrawAclsAsync,
        ];
        bool isWhole = false;
        try
        {
            foreach (Func<Task<bool>> step in order)
            {
                await step().ConfigureAwait(false);
                Stop(_failures, "The run has stopped here. The next run continues it.");
            }

            isWhole = true;
        }
        finally
        {
            if (!isWhole)
            {
                _made.ForEach(run.Context.Error.WriteLine);
            }
        }
    }

    private void Note(Subject subject, KafkaException? failure)
    {
        // After a failover, a request that is sent again finds its own result. The final reading shows whether that is so.
        if (failure?.Code is null or ErrorCode.TopicAlreadyExists or ErrorCode.ResourceNotFound)
        {
            _made.Add($"Done: {subject.Kind} {subject.Name}");
            return;
        }

        _failures.Add(planned.Files.About(subject, failure.Message));
    }

    private async Task<bool> DeleteTopicsAsync()
    {
        foreach (string topic in planned.Plan.DeletedTopics)
        {
            LastPoint? point = await LastPoint.SaveAsync(admin, topic, run.Context.Time, run.Cancellation).ConfigureAwait(false);
            var outcome = (await admin.DeleteTopicsAsync([topic], null, run.Cancellation).ConfigureAwait(false))[topic];
            Note(Subject.Topic(topic), outcome.Error);
            KnownTopic.Advise(run, outcome.IsSuccess ? point?.AdviceAfterDeletion(run.Parsed.Repeat(run.Connection!.All)) : null);
        }

        return _failures.Count == 0;
    }

    private Task RecordAsync(Dictionary<string, string?> claims) =>
        claims.Count == 0 ? Task.CompletedTask : new SettingsChange(ConfigResource.AllBrokers, claims).ApplyAsync(admin, run.Cancellation);

    /// <summary>A broker may learn of a change after the controller has responded.</summary>
    private async Task<FilePlan> AwaitShownAsync(Func<FilePlan, bool> isShown)
    {
        long began = run.Context.Time.GetTimestamp();
        FilePlan next;
        while (!isShown(next = await planAgain().ConfigureAwait(false)))
        {
            if (run.Context.Time.GetElapsedTime(began) > ReadTimeout)
            {
                var differences = new PlanLines(next).ToList().Where(static change => change.Action != PlannedChange.Keep);
                throw new ToolException(
                [
                    .. differences.Take(MaxReasons).Select(static change => $"{change.Subject} still differs."),
                    "The cluster has accepted all changes, but differs from the files. Somebody else may have changed it meanwhile. "
                    + "Run the command again.",
                ]);
            }

            await Task.Delay(ReadBackoff, run.Context.Time, run.Cancellation).ConfigureAwait(false);
        }

        return next;
    }
}
