using System.Collections.Immutable;

namespace Barnabas.Schemas.Registry;

/// <summary>Counts the memory of all versions, and lets those with the same text share it. Immutable.</summary>
internal sealed record CatalogSize
{
    // The objects, and their entries in the indexes.
    private const int BytesPerVersion = 1536;
    private const int BytesPerReference = 256;

    public static CatalogSize Empty { get; } = new();

    public long Bytes { get; private init; }

    private ImmutableDictionary<string, int> TextUses { get; init; } = ImmutableDictionary<string, int>.Empty;

    private ImmutableDictionary<string, long> Topics { get; init; } = ImmutableDictionary<string, long>.Empty;

    /// <summary>Counts a shared text for each version, because each has it in the log and in responses.</summary>
    public long Of(string topic) => Topics.GetValueOrDefault(topic);

    /// <summary>The instance of the text that is in memory already, if there is one.</summary>
    public string Shared(string text) => TextUses.TryGetKey(text, out string known) ? known : text;

    public CatalogSize Add(SchemaVersion version) => Change(version, 1);

    public CatalogSize Remove(SchemaVersion version) => Change(version, -1);

    private static long BytesWithoutText(SchemaVersion version)
    {
        var content = version.Content;
        long characters = (3L * (content.Context.Length + version.Subject.Name.Length))
            + content.TypeName.Length + (content.Metadata?.Length ?? 0) + (content.RuleSet?.Length ?? 0)
            + content.References.Sum(to => to.Name.Length + (2L * to.Subject.Length) + content.Context.Length);
        return BytesPerVersion + (BytesPerReference * content.References.Count) + (sizeof(char) * characters)
            + (version.UnknownMembers?.Length ?? 0);
    }

    private CatalogSize Change(SchemaVersion version, int sign)
    {
        string text = version.Content.Text;
        string topic = version.Subject.Topic;
        long ofText = (long)sizeof(char) * text.Length;
        long ofRest = BytesWithoutText(version);
        long ofTopic = Of(topic) + (sign * (ofText + ofRest));
        int uses = TextUses.GetValueOrDefault(text) + sign;
        bool isOnlyUse = uses == (sign > 0 ? 1 : 0);
        return new CatalogSize
        {
            Bytes = Bytes + (sign * (ofRest + (isOnlyUse ? ofText : 0))),
            TextUses = uses == 0 ? TextUses.Remove(text) : TextUses.SetItem(text, uses),
            Topics = ofTopic == 0 ? Topics.Remove(topic) : Topics.SetItem(topic, ofTopic),
        };
    }
}
