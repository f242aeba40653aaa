using System.Runtime.InteropServices;
using System.Text.Json;

namespace Barnabas.Schemas.Registry;

/// <summary>The configuration of a subject or a context: the value of a CONFIG record. Null means that a setting is inherited.</summary>
internal sealed class ScopeConfig
{
    public const string LevelMember = "compatibilityLevel";

    /// <exception cref="JsonException">A member has the wrong type.</exception>
    public ScopeConfig(JsonElement members)
    {
        Members = members;
        Level = members.Text(LevelMember) is { } level ? CompatibilityLevel.Find(level)
            ?? throw new JsonException("The compatibility level is unknown.") : null;
        Normalize = members.Flag("normalize");
        Alias = members.Text("alias") is { Length: > 0 } alias ? alias : null;
        CompatibilityGroup = members.Text("compatibilityGroup");
        DefaultMetadata = DataContracts.Read(members, "defaultMetadata");
        OverrideMetadata = DataContracts.Read(members, "overrideMetadata");
        DefaultRuleSet = DataContracts.Read(members, "defaultRuleSet");
        OverrideRuleSet = DataContracts.Read(members, "overrideRuleSet");
    }

    /// <summary>Everything that is stored, also the members that we do not act on.</summary>
    public JsonElement Members { get; }

    /// <summary>An estimate of its memory: the text, an index of its tokens, and the strings that were read from it.</summary>
    public long Bytes => 10L * Math.Max(JsonMarshal.GetRawUtf8Value(Members).Length, 128);

    public CompatibilityLevel? Level { get; }

    public bool? Normalize { get; }

    /// <summary>The subject that requests for this one go to.</summary>
    public string? Alias { get; }

    /// <summary>A property of the metadata. Only versions that agree in it are checked against each other.</summary>
    public string? CompatibilityGroup { get; }

    public string? DefaultMetadata { get; }

    public string? OverrideMetadata { get; }

    public string? DefaultRuleSet { get; }

    public string? OverrideRuleSet { get; }
}
