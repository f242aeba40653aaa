using System.CommandLine;
using Barnabas.Cli.Restoring.Backups;
using Barnabas.Client.Administration;
using Barnabas.Client.Errors;
using Barnabas.Storage.Tiering.Layout;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Groups;
using Barnabas.Tools.Running;

namespace Barnabas.Cli.Restoring;

/// <summary><c>barnabas restore --topic</c>: copies one topic from the backup into a new topic of a running cluster, at its old offsets.</summary>
internal sealed class TopicRestore(Connection connection)
{
    private readonly Confirmation _confirmation = new(connection);

    public Option<string?> Topic { get; } = Flags.Text("--topic", "topic", "Brings back only this topic, into the running cluster.");

    public Option<string?> Since { get; } = Flags.Text(
        "--since", "time", "With --topic, all records that the topic has had since this time. Without --as, they replace the topic.");

    public IEnumerable<Option> Options => [Topic, As, Since, AcceptThrottling, _confirmation.Yes];

    private Option<string?> As { get; } = Flags.Text("--as", "topic", "With --topic, the topic to create (default: the same name).");

    private Option<bool> AcceptThrottling { get; } = TopicRecovery.ThrottlingFlag();

    public async Task<int> RunAsync(Invocation run, RemoteSegments segments, RestoreRequest request)
    {
        request = request with { AcceptsThrottling = run.Has(AcceptThrottling) };
        string saved = run.Require(Topic);
        string name = run.Get(As) ?? saved;
        long? sinceMs = SinceOf(run);
        var (client, live) = await ConnectAsync(run, request, saved).ConfigureAwait(false);
        await using AdminClient? admin = client;
        RestoreSite? site = admin is null ? null : new RestoreSite(run, admin, segments, request, name);
        PointHistory points = await PointHistory.RequireAsync(segments.Store, request.From, run.Cancellation)
            .ConfigureAwait(false);

        // A dry run may have reached another cluster than that of the backup.
        Guid? liveId = request.IsDryRun ? null : live?.Topic.Id ?? Guid.Empty;
        TopicCopy copy = sinceMs is { } time
            ? await JoinAsync(segments, points, saved, time, run.Cancellation).ConfigureAwait(false)
            : await TopicCopy.FindAsync(segments, request, saved, liveId, run.Cancellation).ConfigureAwait(false);

        // The restore of one point does not depend on the others, so it does without those that cannot be read.
        TopicHistory all = await TopicHistory.AllAsync(points, saved, run.Cancellation).ConfigureAwait(false);
        TopicHistory own = all.Of(copy.Topic.Id);
        TopicHistory shown = copy.Joined ?? own with { States = [.. own.States.Where(state => state.Kept.Round <= copy.Point.Round)] };
        var limits = new RestoredLimits(shown, copy.Topic, copy.Point.Cluster.DefaultRetention);
        var mark = new RestoreMark(site?.ClusterId ?? "", copy.Topic.Id)
        {
            Since = copy.Joined?.States[0].Kept.Round,
            Point = copy.Joined is null ? copy.Point.Round : null,
        };
        var plan = new Plan(mark, new TopicChain([copy]), Replaced: null);
        if (site is not null && name == saved)
        {
            plan = live is null
                ? await WithFollowersAsync(site, plan, all).ConfigureAwait(false)
                : plan with { Replaced = live.Topic.Id == mark.Source && mark.Since is not null ? live : null };
        }

        RestoredRanges previewed = RecoveryPreview.Show(run, plan.Chain, plan.Replaced, request.IsDryRun);
        run.Results.Tell(limits.Describe(name));
        TopicGroups groups = await plan.Chain.ReadGroupsAsync().ConfigureAwait(false);
        if (site is null || request.IsDryRun)
        {
            NameLaterGaps();
            RecoveryPreview.EndDryRun(run, groups);
            return 0;
        }

        try
        {
            TopicState? present = await RequireReplaceableAsync(site, plan.Replaced).ConfigureAwait(false);
            var recovery = new TopicRecovery(site, plan.Mark, _confirmation) { Policy = limits.Policy, Lifted = limits.Lifted };
            await recovery.RunAsync(plan.Chain, groups, present).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is not OperationCanceledException)
        {
            // A script reads the preview of a refused restore, for example to weigh the holes before it accepts the loss.
            RestoreText.ShowJson(run.Results, previewed);
            throw;
        }

        NameLaterGaps();
        return 0;

        // A copy ends with the last point, and records after that may be gone from the cluster too.
        void NameLaterGaps()
        {
            if (plan.Replaced is null && sinceMs is not null && live?.Topic.Id == mark.Source)
            {
                run.Results.Tell(RestoreText.GapsOf(saved, (plan.Chain.Ranges with { Gaps = [] }).ExtendedTo(live)));
            }
        }
    }

    /// <summary>
    /// An interrupted undo may have deleted a later topic of this name. Without that topic's records, the result would look like a
    /// finished undo, and they would never come back.
    /// </summary>
    private static async Task<Plan> WithFollowersAsync(RestoreSite site, Plan plan, TopicHistory all)
    {
        RestoreMark mark = plan.Mark;
        bool isEarlierState = site.Request.AtMs is not null || all.Of(mark.Source).States.Any(state => state.Kept.Round > mark.Point);
        bool hasFollowers = all.States.Any(state => state.Follows(mark.Source));
        if (isEarlierState || !hasFollowers || site.ClusterId != plan.Chain.First.Point.Cluster.ClusterId)
        {
            return plan;
        }

        mark = mark with { Since = mark.Since ?? mark.Point, Point = null };
        TopicChain chain = await TopicChain.JoinAsync(site.Segments, all.Points, site.Name, mark, presentId: null, site.Run.Cancellation)
            .ConfigureAwait(false);
        return new Plan(mark, chain, Replaced: null);
    }

    /// <summary>Returns the topic to replace with its settings, or null if the name is free.</summary>
    private static async Task<TopicState?> RequireReplaceableAsync(RestoreSite site, TopicState? previewed)
    {
        if (await site.Present.IdAsync().ConfigureAwait(false) is null)
        {
            return previewed is null ? null : throw new ToolException($"{site.Name} has just been deleted. Run the command again.");
        }

        TopicState? present = await site.Present.ReadAsync().ConfigureAwait(false);
        if (present is { IsIncomplete: false } && present.Topic.Id == previewed?.Topic.Id)
        {
            return present;
        }

        throw present?.Mark is null
            ? TopicRecovery.Occupied(site.Name)
            : new ToolException($"Another restore holds {site.Name}, or was interrupted. {RestoreText.Remedy(site.Name)}");
    }

    private static async Task<TopicCopy> JoinAsync(
        RemoteSegments segments, PointHistory points, string name, long sinceMs, CancellationToken cancellation)
    {
        TopicHistory history = await TopicHistory.SinceAsync(points, name, sinceMs, cancellation).ConfigureAwait(false);
        return await TopicCopy.JoinAsync(segments, history, history.BecameCompacted, cancellation).ConfigureAwait(false);
    }

    /// <summary>Also reads the offsets of the cluster's topic with the saved name.</summary>
    private async Task<(AdminClient?, TopicState?)> ConnectAsync(Invocation run, RestoreRequest request, string name)
    {
        AdminClient? admin = null;
        try
        {
            admin = await run.OpenAdminAsync(connection).ConfigureAwait(false);

            // A copy under another name needs no right on this one, and the list leaves out what the user may not see.
            var topics = await admin.ListTopicsAsync(null, run.Cancellation).ConfigureAwait(false);
            bool exists = topics.Any(topic => topic.Name == name);
            return (admin, exists ? await new PresentTopic(run, admin, name).ReadOffsetsAsync().ConfigureAwait(false) : null);
        }
        catch (Exception failure)
        {
            await (admin?.DisposeAsync() ?? ValueTask.CompletedTask).ConfigureAwait(false);

            // A dry run needs no cluster, and no rights in it.
            if (!request.IsDryRun || failure is not (ToolException or UsageException or KafkaException))
            {
                throw;
            }

            string reason = failure is ToolException
                ? "A dry run needs no cluster. To compare with a running one, name it with --bootstrap-server or --profile."
                : failure.Message;
            run.Context.Error.WriteLine($"The preview is not compared with the cluster, so it may lack the latest gaps. {reason}");
            return (null, null);
        }
    }

    private long? SinceOf(Invocation run) => run.Get(Since) switch
    {
        null => null,
        "start" => PointHistory.Start,
        var text => TimeArguments.Past(Since.Name, text, run.Context.NowMs, "start"),
    };

    private sealed record Plan(RestoreMark Mark, TopicChain Chain, TopicState? Replaced);
}
