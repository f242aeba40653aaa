using System.Collections;
using System.Collections.Concurrent;
using System.Reflection;
using Barnabas.Protocol.Records;
using Barnabas.Protocol.Wire;

namespace Barnabas.Differential.Tests.Wire;

/// <summary>
/// What a broker answered to the requests of a scenario: one "path = value" line for every field of every answer, by walking the decoded
/// messages. Elements of lists whose order says nothing are named by their key rather than by their place. Owned by one scenario.
/// </summary>
/// <param name="nameOf">What stands for a text that is made up by the broker, such as a member id; null where everything stands for itself.</param>
internal sealed class Transcript(Func<string, string>? nameOf = null)
{
    /// <summary>A longer value is written as its beginning and its hash, which keeps the recordings small.</summary>
    private const int Longest = 256, ShownOfLong = 60;

    private static readonly ConcurrentDictionary<Type, PropertyInfo[]> s_properties = [];

    /// <summary>Fields that name an element, for lists without an order.</summary>
    private static readonly string[] s_keys =
    [
        "Name", "Feature", "ResourceName", "TopicName", "LogDir", "ApiKey", "NodeId", "BrokerId", "GroupId", "MemberId", "PartitionIndex", "User", "EntityType", "Key",
    ];

    /// <summary>Messages whose lists have an order that matters.</summary>
    private static readonly string[] s_ordered = ["Produce", ". Fetch", "DescribeTopicPartitions", "Synonyms"];

    private readonly List<KeyValuePair<string, string>> _lines = [];
    private int _answers;

    public IReadOnlyList<KeyValuePair<string, string>> Lines => _lines;

    public void Add(string request, string outcome) => _lines.Add(new($"{++_answers}. {request}", outcome));

    public void Add(string request, IMessage answer) => Walk($"{++_answers}. {request}", answer);

    private void Walk(string path, object? value)
    {
        switch (value)
        {
            case null:
                Line(path, "null");
                break;
            case Guid id:
                Line(path, id == Guid.Empty ? "none" : $"id {id}");
                break;
            case RecordData records:
                RecordLines.Of(path, records).ForEach(line => Line(line.Key, line.Value));
                break;
            case ReadOnlyMemory<byte> bytes:
                Line(path, Convert.ToHexString(bytes.Span));
                break;
            case string text:
                Line(path, $"\"{NameOf(text)}\"");
                break;
            case IList list:
                WalkList(path, list);
                break;
            case IMessage message:
                foreach (var property in FieldsOf(message))
                {
                    Walk($"{path}.{property.Name}", property.GetValue(message));
                }

                break;
            default:
                Line(path, value.ToString()!);
                break;
        }
    }

    private void WalkList(string path, IList list)
    {
        Line($"{path}.Count", $"{list.Count}");
        var key = list.Count > 0 && list[0] is IMessage && !s_ordered.Any(name => path.Contains(name, StringComparison.Ordinal))
            ? s_keys.Select(name => list[0]!.GetType().GetProperty(name)).FirstOrDefault(found => found is not null)
            : null;
        if (key is null)
        {
            for (int i = 0; i < list.Count; i++)
            {
                Walk($"{path}[{i}]", list[i]);
            }

            return;
        }

        var named = list.Cast<object>().Select((element, place) => (Key: NameOf($"{key.GetValue(element)}"), Place: place, Element: element));
        foreach (var same in named.GroupBy(e => e.Key).OrderBy(g => g.Key, StringComparer.Ordinal))
        {
            int nth = 0;
            foreach (var (name, _, element) in same)
            {
                Walk($"{path}[{name}{(nth++ > 0 ? $"#{nth}" : "")}]", element);
            }
        }
    }

    private string NameOf(string text) => nameOf?.Invoke(text) ?? text;

    private void Line(string path, string value) => _lines.Add(new(
        path, value.Length > Longest ? $"{value[..ShownOfLong]}… ({value.Length} characters, hash {RequestDigest.Hash(value)})" : value.ReplaceLineEndings(@"\n").TrimEnd()));

    public static IEnumerable<PropertyInfo> FieldsOf(IMessage message) => PropertiesOf(message.GetType()).Where(field => !LaterFields.IsUnset(message, field));

    private static PropertyInfo[] PropertiesOf(Type type) => s_properties.GetOrAdd(type, static t =>
        [.. t.GetProperties(BindingFlags.Public | BindingFlags.Instance).Where(p => p.Name != "UnknownTaggedFields" && p.GetIndexParameters().Length == 0).OrderBy(p => p.MetadataToken)]);
}
