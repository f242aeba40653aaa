using System.CommandLine;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Configs;
using Barnabas.Client.Errors;
using Barnabas.Operations.Declaring;
using Barnabas.Operations.Settings;
using Barnabas.Operations.Topics;
using Barnabas.Protocol.Diagnostics;
using Barnabas.Protocol.Errors;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;
using Barnabas.Tools.Topics;

namespace Barnabas.Tools.Declaring;

/// <summary><c>barnabas apply</c>.</summary>
internal sealed class ApplyTool : Tool
{
    private const int Differs = 2;
    private const int MaxMistakes = 20;

    private static readonly TimeSpan ReadBackoff = TimeSpan.FromMilliseconds(200), ReadTimeout = TimeSpan.FromSeconds(30);

    internal override string Name => "apply";

    internal override string Summary => "Gives a cluster the teams, users, topics, rules, ACLs and quotas of YAML files. Shows the plan, and asks.";

    internal override string[] Examples => ["kafka.yaml", "checkout.yaml catalog.yaml --dry-run --output json"];

    internal override IEnumerable<Option> Options => [DryRun, Confirmation.Yes, AllowLoss, AllowShrinking, .. Connection.All];

    internal override IEnumerable<Argument> Arguments => [Files];

    private Connection Connection => field ??= new Connection { HasDefaults = true, ReportsResult = true, OnlyReads = parsed => parsed.Has(DryRun) };

    private Confirmation Confirmation => field ??= new Confirmation(Connection);

    private Option<bool> DryRun { get; } = Flags.Switch("--dry-run", "Only shows the plan. Exits with 0 if nothing differs, and with 2 if something does.");

    private Option<bool> AllowLoss { get; } =
        Flags.Switch("--allow-data-loss", "Allows deleting a topic, keeping less, another cleanup policy, and more partitions for a topic with records.");

    private Option<bool> AllowShrinking { get; } = Flags.Switch("--allow-mass-removal", "Allows a file to take back most of what it has declared.");

    private Argument<string[]> Files { get; } = new("files") { Description = "The YAML files.", Arity = ArgumentArity.OneOrMore };

    internal override string RightsOf(Invocation run) => "Alter and AlterConfigs on the cluster, and All on the files' topics";

    internal override async Task<int> RunAsync(Invocation run)
    {
        var files = new ClusterFiles(run.Get(Files).Select(ClusterSource.OfFile));
        AdminOptions options = await Connection.AdminOptionsAsync(run.Parsed, run.Context, run.Cancellation).ConfigureAwait(false);
        await using var admin = await run.OpenAdminAsync(Connection).ConfigureAwait(false);
        var logins = new Logins(admin, options, run.Cancellation);
        ClusterState state = await ReadAsync(run, admin, files).ConfigureAwait(false);
        var changed = await logins.FindChangedAsync(state, files.Declaration).ConfigureAwait(false);
        var planned = new FilePlan(files, state, (user, mechanism) => !changed.Contains((user, mechanism)));
        List<PlannedChange> changes = planned.Changes();

        var caller = await logins.AskAboutCallerAsync().ConfigureAwait(false);
        string? login = ClusterLogin.Find(Connection.PropertiesOf(run.Parsed), "username") is { } name ? $"User:{name}" : null;
        var check = new PlanCheck(run, admin, files, planned);
        await check.RunAsync(changes, caller?.Principal ?? login, caller?.IsSuperUser).ConfigureAwait(false);
        Stop(check.Mistakes, "Nothing was changed.");

        Show(run, changes, check.Losses.ToLookup(static loss => loss.Topic, static loss => loss.Cost));
        await run.Results.FlushAsync(run.Cancellation).ConfigureAwait(false);
        run.Context.Error.WriteLines(planned.Kept().Concat(planned.Unrecorded()));
        List<string> obstacles =
        [
            .. from loss in run.Has(AllowLoss) ? [] : check.Losses
               select files.About(loss.Topic, $"It {loss.Cost}. If that is meant, add {AllowLoss.Name}."),
            .. from file in run.Has(AllowShrinking) ? [] : planned.Shrunken()
               select $"{file.Path} takes back {file.Dropped} of the {file.Owned} teams, rights, users, quotas and rules of the owner {file.Owner}. Is the "
                   + $"file cut off? If another file has that name too, add a line 'owner: NAME'. If the removal is meant, add {AllowShrinking.Name}.",
        ];
        if (!run.Has(AllowShrinking) && planned.CountForeignAcls() is > FilePlan.Few and var foreign)
        {
            obstacles.Add($"The plan removes {foreign} ACLs that were added by hand within the teams' prefixes. Declare them, or add {AllowShrinking.Name}.");
        }

        if (run.Has(DryRun))
        {
            run.Context.Error.WriteLines(obstacles);
            return changes.Count == 0 ? 0 : Differs;
        }

        Stop(obstacles, "Nothing was changed.");
        if (changes.Count > 0)
        {
            await Confirmation.RequireAsync(run, $"makes {Wording.Count(changes.Count, "change")}").ConfigureAwait(false);
        }

        if (changes.Count > 0 || planned.ClaimsAfter().Count > 0)
        {
            await ApplyAsync(run, admin, files, planned).ConfigureAwait(false);
        }

        run.Report("The cluster", changes.Count == 0 ? "is as declared" : $"is as declared, after {Wording.Count(changes.Count, "change")}");
        return 0;
    }

    private static Task<ClusterState> ReadAsync(Invocation run, AdminClient admin, ClusterFiles files) => ClusterState.ReadAsync(
        admin, topic => files.Declaration.Topics.ContainsKey(topic) || files.Declaration.DeletedTopics.Contains(topic), run.Cancellation);

    private static void Stop(List<string> reasons, string outcome)
    {
        if (reasons.Count > 0)
        {
            string more = reasons.Count > MaxMistakes ? $"There are {reasons.Count - MaxMistakes} more. " : "";
            throw new ToolException([.. reasons.Take(MaxMistakes), more + outcome]);
        }
    }

    private static void Show(Invocation run, List<PlannedChange> changes, ILookup<Subject, string> losses)
    {
        if (run.Results.Form != OutputForm.Json)
        {
            run.Results.Tell(changes.Count == 0 ? ["Nothing to change."] : changes.Select(static change =>
                $"{change.Action,-6} {change.Subject.Kind} {change.Subject.Name}  {change.Detail}".TrimEnd()));
            run.Results.Tell(losses.SelectMany(static topic => topic, static (topic, cost) => $"DATA LOSS: {topic.Key} {cost}."));
            return;
        }

        var listing = new Listing("Plan", "Action", "Kind", "Name", "Detail", "Loss");
        changes.ForEach(change => listing.Add(
            change.Action, change.Subject.Kind.Split(' ')[0], change.Subject.Name, change.Detail,
            losses.Contains(change.Subject) ? string.Join("; ", losses[change.Subject]) : null));
        run.Results.Show(listing, isWide: true);
    }

    private static Task RecordAsync(Invocation run, AdminClient admin, Dictionary<string, string?> claims) =>
        claims.Count == 0 ? Task.CompletedTask : new SettingsChange(ConfigResource.AllBrokers, claims).ApplyAsync(admin, run.Cancellation);

    /// <summary>A broker may learn of a change after the controller has responded.</summary>
    private static async Task<FilePlan> AwaitShownAsync(Invocation run, Func<Task<FilePlan>> plan, Func<FilePlan, bool> isShown)
    {
        long began = run.Context.Time.GetTimestamp();
        FilePlan next;
        while (!isShown(next = await plan().ConfigureAwait(false)))
        {
            if (run.Context.Time.GetElapsedTime(began) > ReadTimeout)
            {
                throw new ToolException(
                [
                    .. next.Changes().Take(MaxMistakes).Select(static change => $"{change.Subject} still differs."),
                    "The cluster has accepted all changes, but differs from the files. Somebody else may have changed it meanwhile. "
                    + "Run the command again.",
                ]);
            }

            await Task.Delay(ReadBackoff, run.Context.Time, run.Cancellation).ConfigureAwait(false);
        }

        return next;
    }

    private async Task ApplyAsync(Invocation run, AdminClient admin, ClusterFiles files, FilePlan planned)
    {
        List<string> made = [];
        List<string> failures = [];
        var steps = new PlanSteps(admin, planned.Plan, Note, run.Cancellation);

        // Rules may have to allow the topics. A new user never has what a new ACL denies, and nothing is revoked before all is granted.
        Func<Task<bool>>[] order =
        [
            steps.ChangeRulesAsync, steps.ChangeTopicSettingsAsync, steps.CreateTopicsAsync, steps.GrowTopicsAsync, steps.AddAclsAsync,
            steps.ChangeQuotasAsync, steps.SetPasswordsAsync, DeleteTopicsAsync, steps.WithdrawUsersAsync, steps.WithdrawAclsAsync,
        ];
        Dictionary<string, string?> claims = planned.ClaimsDuring();
        bool isWhole = false;
        try
        {
            await RecordAsync(run, admin, claims).ConfigureAwait(false);
            foreach (Func<Task<bool>> step in order)
            {
                await step().ConfigureAwait(false);
                Stop(failures, "The run has stopped here. The next run continues it.");
            }

            isWhole = true;
        }
        finally
        {
            run.Context.Error.WriteLines(isWhole ? [] : made);
        }

        FilePlan shown = await AwaitShownAsync(run, PlanAsync, next => next.Plan.IsEmpty && next.Shows(claims)).ConfigureAwait(false);
        if (shown.ClaimsAfter() is { Count: > 0 } released)
        {
            await RecordAsync(run, admin, released).ConfigureAwait(false);
            await AwaitShownAsync(run, PlanAsync, next => next.Shows(released)).ConfigureAwait(false);
        }

        async Task<FilePlan> PlanAsync() => new(files, await ReadAsync(run, admin, files).ConfigureAwait(false), static (_, _) => true);

        void Note(Subject subject, KafkaException? failure)
        {
            // After a failover, a request that is sent again finds its own result. The final reading shows whether that is so.
            if (failure?.Code is null or ErrorCode.TopicAlreadyExists or ErrorCode.ResourceNotFound)
            {
                made.Add($"Done: {subject.Kind} {subject.Name}");
                return;
            }

            failures.Add(files.About(subject, failure.Message));
        }

        async Task<bool> DeleteTopicsAsync()
        {
            foreach (string topic in planned.Plan.DeletedTopics)
            {
                LastPoint? point = await LastPoint.SaveAsync(admin, topic, run.Context.Time, run.Cancellation).ConfigureAwait(false);
                var outcome = (await admin.DeleteTopicsAsync([topic], null, run.Cancellation).ConfigureAwait(false))[topic];
                Note(Subject.Topic(topic), outcome.Error);
                KnownTopic.Advise(run, outcome.IsSuccess ? point?.AdviceAfterDeletion(run.Parsed.Repeat(Connection.All)) : null);
            }

            return failures.Count == 0;
        }
    }
}
