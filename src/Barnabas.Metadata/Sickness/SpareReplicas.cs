using System.Collections.Immutable;

namespace Barnabas.Metadata.Sickness;

/// <summary>The one rule by which leaders and the controller decide whether a partition can do without a sick replica. Pure.</summary>
internal static class SpareReplicas
{
    /// <summary>An acknowledged record must survive the loss of a broker, even if <c>min.insync.replicas</c> is 1.</summary>
    public const int MinRemaining = 2;

    /// <summary>Whether enough prompt members remain in an ISR, and in two racks if the ISR spans two with the spared replica.</summary>
    public static bool Suffice(ImmutableArray<int> isr, int spared, int minInSync, Func<int, bool> isPrompt, Func<int, string?> rackOf)
    {
        string? sparedRack = rackOf(spared);
        string? firstRack = null;
        int remaining = 0;
        bool hadTwoRacks = false;
        bool keepsTwoRacks = false;
        foreach (int member in isr)
        {
            string? rack = rackOf(member);
            hadTwoRacks |= rack != sparedRack;
            if (member != spared && isPrompt(member))
            {
                firstRack = remaining == 0 ? rack : firstRack;
                keepsTwoRacks |= rack != firstRack;
                remaining++;
            }
        }

        return remaining >= Math.Max(MinRemaining, minInSync) && (keepsTwoRacks || !hadTwoRacks);
    }
}
