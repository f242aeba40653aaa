using Barnabas.Client.Administration.Configs;
using Barnabas.Metadata.Rules;
using Barnabas.Protocol.Copying;

namespace Barnabas.Operations.Settings;

/// <summary>Says that a topic keeps its records forever only because a restore has lifted its limits. Immutable.</summary>
/// <param name="Text">Leads to the command.</param>
/// <param name="Command">Ends the reminder, once the user has filled in the limits.</param>
internal sealed record RetentionReminder(string Text, string Command)
{
    /// <summary>The settings must be described with these options.</summary>
    public static DescribeConfigsOptions Options { get; } = new() { IncludeDocumentation = true };

    /// <summary>Whether a topic with this retention can have a reminder. Any limit that is set ends the reminder.</summary>
    public static bool MayApplyTo(Retention? retention) => retention is { MaxAgeMs: long.MaxValue, MaxBytes: long.MaxValue };

    public static bool IsLifted(ConfigEntry? limit) => limit?.Documentation?.StartsWith(LiftedLimit.Note, StringComparison.Ordinal) == true;

    public static RetentionReminder? Of(string topic, ConfigDescription settings)
    {
        string[] lifted = Array.FindAll([Retention.Time, Retention.Size], key => IsLifted(settings.Find(key)));
        bool deletes = settings.Find(Retention.Policy)?.Value?.Contains("delete", StringComparison.Ordinal) == true;
        if (lifted is [] || !deletes || !MayApplyTo(DescribedRetention.Of(settings)))
        {
            return null;
        }

        // The earlier limits are not stored, and any other value, such as the brokers' default, could delete restored records.
        return new RetentionReminder(
            $"A restore has lifted {string.Join(" and ", lifted)} of {topic}, so no record expires. Once the groups have read the "
                + "restored records, set the earlier limit again, which the output of the restore has named. A lower limit deletes "
                + "records at once. To do without a limit, write forever:",
            $"barnabas topics set {topic} {string.Join(' ', lifted.Select(static key => $"{key}=<limit>"))}");
    }
}
