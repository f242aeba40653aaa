namespace Barnabas.Metadata.Rules;

/// <summary>What a rule demands of one property of a topic. Immutable.</summary>
/// <param name="Key">A key of <see cref="TopicShape.ValueOf"/>.</param>
internal abstract record Demand(string Key)
{
    /// <summary>Continues "must", such as "be at least 3".</summary>
    public abstract string Allowed { get; }

    public abstract bool IsMetBy(string? value);

    /// <summary>Whether a change stays between the earlier value and an allowed one.</summary>
    public virtual bool IsNoWorse(string? before, string? after) => before == after;
}
