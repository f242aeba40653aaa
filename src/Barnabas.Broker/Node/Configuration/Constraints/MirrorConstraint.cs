using Barnabas.Protocol.Copying;

namespace Barnabas.Broker.Configuration.Constraints;

/// <summary>The state of a copied topic, or nothing.</summary>
internal sealed record MirrorConstraint : ConfigConstraint
{
    public override string Description => "copying:IDS or ended";

    public override string? Violation(string key, object? value) =>
        value is not string text || text is "" or MirrorSetting.Ended || MirrorSetting.Parse(text) is not null
            ? null
            : Invalid(key, value, "It must be ended, or copying: with the ids that `barnabas mirror` sets");
}
