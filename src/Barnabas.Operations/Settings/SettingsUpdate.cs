using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Configs;
using Barnabas.Metadata.Rules;
using Barnabas.Operations.Plans;
using Barnabas.Operations.Topics;
using Barnabas.Protocol.Diagnostics;
using Barnabas.Protocol.Errors;

namespace Barnabas.Operations.Settings;

/// <summary>Plans and runs a change of settings, for the command line, the console and <c>apply</c>. Immutable.</summary>
internal sealed class SettingsUpdate(AdminClient admin, SettingsChange change, TimeProvider time, CancellationToken cancellation)
{
    /// <inheritdoc cref="RetentionPreview.TopicDefaults"/>
    public Func<string, string?>? TopicDefaults { get; init; }

    /// <summary>Null if the change is for brokers.</summary>
    private string? Topic => change.Resource.Type == ConfigResourceType.Topic ? change.Resource.Name : null;

    /// <summary>The figures behind the plan.</summary>
    public Task<Stake> EstimateAsync() => new RetentionPreview(admin, time, cancellation) { TopicDefaults = TopicDefaults }.OfAsync(change);

    /// <summary>Returns <see cref="Plan.Harmless"/> unless the change keeps less.</summary>
    /// <param name="shown">The stakes that the user has confirmed, if this plan is to be compared with them.</param>
    public async Task<Plan> PlanAsync(Stakes? shown = null)
    {
        Stake stake = await EstimateAsync().ConfigureAwait(false);
        string? internalWarning = InternalTopic.WarningFor(Topic ?? "");
        if (!stake.KeepsLess && (internalWarning is null || !EndsCompaction()))
        {
            return Plan.Harmless;
        }

        var stakes = Stakes.OfGrowing("records", stake.Records, shown);
        stakes["topics"] = Math.Max(stake.Topics, 1);
        string clause = stake.KeepsLess ? ClauseOf(stake, stakes.IncludesArrivals) : $"lets retention delete records of {Topic}";
        List<string> warnings = [.. WarningsOf(stake)];
        if (internalWarning is not null)
        {
            warnings.Insert(0, internalWarning);
        }

        return Plan.Of(clause, stakes) with
        {
            Notes = [NoteOn(stake)],
            Warnings = warnings,
            Refusal = await RefusalAsync().ConfigureAwait(false),
            Word = Topic ?? "keep less",
            DestroysNow = stake.Records != 0 || stake.LosesTombstones || internalWarning is not null,
        };
    }

    /// <param name="shown">The stakes that the user has confirmed; null to go on whatever is at stake.</param>
    /// <exception cref="OperationException">A value is a mistake, or the plan has changed.</exception>
    public async Task RunAsync(Stakes? shown)
    {
        change.Check();
        if (shown is not null)
        {
            (await PlanAsync(shown).ConfigureAwait(false)).RequireWithin(shown);
        }

        await change.ApplyAsync(admin, cancellation).ConfigureAwait(false);
    }

    private static IEnumerable<string> WarningsOf(Stake stake)
    {
        if (stake.UnknownDefault is { } key)
        {
            yield return $"The brokers' default for {key} is unknown, because reading it needs DescribeConfigs on the cluster.";
        }

        if (stake.LosesTombstones)
        {
            yield return "Tombstones are removed sooner, so a reader that is behind can miss the deletion of a key.";
        }
    }

    private static string NoteOn(Stake stake) => stake.Records switch
    {
        null => "The records cannot be counted, because a leader does not report its offsets or its size.",
        0 => "No record with a value is at stake right now.",
        _ when stake.IsUpperBound => "Compaction spares the latest value of each key. Only a backup can bring the others back.",
        _ => "The records go at the next cleanup. Only a backup can bring them back.",
    };

    private string ClauseOf(Stake stake, bool includesArrivals)
    {
        bool isCertain = stake.UnknownDefault is null;
        string keeps = isCertain ? "keeps less data" : "may keep less data";
        if (stake.Records == 0 && !includesArrivals)
        {
            return keeps;
        }

        string bound = isCertain && !stake.IsUpperBound ? "about" : "up to";
        string records = stake.Records is { } count ? $"{bound} {Wording.Count(count, "record")}" : "an unknown number of records";
        string arrivals = includesArrivals && stake.Records is not null ? ", and all that passes the limit meanwhile" : "";
        return $"{keeps}, and can delete {records} of {Topic ?? Wording.Count(stake.Topics, "topic")}{arrivals}";
    }

    private bool EndsCompaction() => change.Values.Any(static pair => pair is { Key: Retention.Policy, Value: not "compact" });

    /// <summary>Asks the cluster whether its rules allow the change, so that nobody confirms one that is then refused.</summary>
    private async Task<string?> RefusalAsync()
    {
        Outcome<Done> outcome = await change.ValidateAsync(admin, cancellation).ConfigureAwait(false);
        return outcome.Error is { Code: ErrorCode.PolicyViolation } violation ? violation.Message : null;
    }
}
