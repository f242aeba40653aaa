using System.Text;
using System.Text.Json;
using Barnabas.Operations.Filters;
using Barnabas.Schemas.Languages;
using Barnabas.Tools.CommandLine;

namespace Barnabas.Tools.Producing;

/// <summary>A field that every event of a file must have exactly once, named as in a filter. Immutable.</summary>
internal sealed class EventField
{
    private readonly string _flag;
    private readonly string _path;
    private readonly JsonField _field;

    /// <exception cref="UsageException">The path does not name a single field.</exception>
    public EventField(string flag, string path)
    {
        _flag = flag;
        _path = path;
        _field = JsonField.Parse(path is ['.' or '[', ..] ? path : $".{path}", (_, reason) => Unusable(reason));
        if (_field.Steps.Contains(JsonField.Step.AnyElement))
        {
            throw Unusable("That can be several fields. Name one element, as in items[0].");
        }

        UsageException Unusable(string reason) => new($"{flag} is '{path}'. {reason}");
    }

    /// <exception cref="FormatException">The field is missing, null or repeated.</exception>
    public JsonElement Find(JsonElement json)
    {
        foreach (JsonField.Step step in _field.Steps)
        {
            json = step.Name is { } name ? MemberOf(json, name) : ElementOf(json, step.Index!.Value);
        }

        return json.ValueKind == JsonValueKind.Null ? throw Refuse("is null.") : json;
    }

    /// <summary>For a value that was found. <paramref name="problem"/> continues "which".</summary>
    public FormatException Refuse(JsonElement value, string problem) => Refuse($"is {JsonText.Show(value)}, which {problem}");

    private static string AsInPath(string name) => name.AsSpan().ContainsAny('.', '[') ? $"\"{name}\"" : name;

    private FormatException Refuse(string problem) => new($"its field '{_path}' for {_flag} {problem}");

    private JsonElement MemberOf(JsonElement owner, byte[] name)
    {
        if (owner.ValueKind != JsonValueKind.Object)
        {
            throw Refuse($"is missing, because {JsonText.Show(owner)} is not an object.");
        }

        JsonElement? found = null;
        foreach (JsonProperty member in owner.EnumerateObject())
        {
            if (member.NameEquals(name))
            {
                found = found is null ? member.Value : throw Refuse($"is ambiguous, because an object has '{member.Name}' twice.");
            }
        }

        return found ?? throw Missing(owner, Encoding.UTF8.GetString(name));
    }

    private FormatException Missing(JsonElement owner, string name)
    {
        string[] names = [.. owner.EnumerateObject().Select(static member => AsInPath(member.Name))];
        string others = names is [] ? "the object is empty" : $"the object has {JsonText.Show(names)}";
        return Refuse($"is missing; {Suggestion.For(name, names, others)}");
    }

    private JsonElement ElementOf(JsonElement owner, int index) =>
        owner.ValueKind == JsonValueKind.Array && index < owner.GetArrayLength()
            ? owner[index]
            : throw Refuse($"is missing, because {JsonText.Show(owner)} has no element {index}.");
}
