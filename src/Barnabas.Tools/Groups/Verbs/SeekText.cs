using Barnabas.Operations.Offsets;
using Barnabas.Protocol.Diagnostics;
using Barnabas.Tools.Presenting;

namespace Barnabas.Tools.Groups.Verbs;

/// <summary>Describes the planned move of a group's offsets. Pure.</summary>
internal static class SeekText
{
    public static long Skipped(SeekStep[] steps) => steps.Sum(static step => step.Skipped);

    public static long Repeated(SeekStep[] steps) => steps.Sum(static step => step.Repeated);

    /// <summary>Continues "The group will".</summary>
    public static string EffectOf(SeekStep[] steps) => (Skipped(steps), Repeated(steps)) switch
    {
        (0, 0) => "neither skip nor repeat records",
        (var skipped, 0) => $"skip {Wording.Count(skipped, "record")}",
        (0, var repeated) => $"handle {Wording.Count(repeated, "record")} again",
        var (skipped, repeated) => $"skip {Wording.Count(skipped, "record")}, and handle {Wording.Count(repeated, "record")} again",
    };

    public static Listing ListingOf(SeekStep[] steps)
    {
        var listing = new Listing("Offsets", "Topic", "Partition", "From", "To");
        Array.ForEach(steps, step => listing.Add(step.Partition.Topic, step.Partition.Partition, step.From, step.To));
        return listing;
    }
}
