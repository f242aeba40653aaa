namespace Barnabas.Simulation.Nodes.Sickness;

/// <summary>The sickness of a node, and the records with acks=1 that it may cost a topic that has opted out.</summary>
/// <param name="Victim">The id of the node.</param>
/// <param name="Ailment">What is wrong with it.</param>
/// <param name="BeganAt">In the ticks of <see cref="World.Now"/>.</param>
/// <param name="Tails">For each partition, the offsets that the node had then, but had not committed.</param>
internal sealed record Episode(int Victim, Ailment Ailment, long BeganAt, (long From, long End)[] Tails)
{
    /// <summary>Healthy followers fetch a record sooner than this.</summary>
    private static readonly TimeSpan MaxTailAge = TimeSpan.FromSeconds(1);

    /// <summary>The lease of 1.5 s, and the time that a response may take to its producer.</summary>
    private static readonly TimeSpan MaxUnnoticedCut = TimeSpan.FromSeconds(2);

    /// <summary>Whether the node has acknowledged a record before it could know of the trouble, and had no copy yet.</summary>
    public bool Excuses(Receipt lost)
    {
        var (from, end) = Tails[lost.Partition];
        if (lost.Leader != Victim || lost.Offset < from || lost.SentAt < BeganAt - MaxTailAge.Ticks)
        {
            return false;
        }

        return (lost.SentAt <= BeganAt && lost.Offset < end)
            || (Ailment == Ailment.Cut && lost.AcknowledgedAt <= BeganAt + MaxUnnoticedCut.Ticks);
    }

    public override string ToString() =>
        $"{Ailment} of {Node.NameOf(Victim)} after {TimeSpan.FromTicks(BeganAt).TotalSeconds:0.000} s";
}
