using System.Globalization;
using Barnabas.Schemas.Registry;

namespace Barnabas.Schemas.Rest;

/// <summary>The path and the query of a request, decoded exactly once. The path is split first, because subjects can contain slashes.</summary>
internal sealed class RequestTarget
{
    private readonly (string Name, string Value)[] _query;

    public RequestTarget(string target)
    {
        int mark = target.IndexOf('?');
        _query = mark < 0 ? [] : Array.ConvertAll(target[(mark + 1)..].Split('&', StringSplitOptions.RemoveEmptyEntries), ReadParameter);
        Path = Array.ConvertAll((mark < 0 ? target : target[..mark]).Trim('/').Split('/'), Uri.UnescapeDataString);
        if (Path is ["contexts", var context, _, ..])
        {
            context = context.Trim(':');
            Context = context.StartsWith('.') ? context : "." + context;
            Path = Path[2..];
        }
    }

    /// <summary>The segments after the prefix <c>/contexts/{context}</c>, if there is one.</summary>
    public string[] Path { get; }

    /// <summary>The context of that prefix.</summary>
    public string? Context { get; }

    /// <summary>Equal for all pages of one list.</summary>
    public string Listing => string.Join('&', _query
        .Where(parameter => parameter.Name is not ("offset" or "limit"))
        .Select(parameter => $"{Uri.EscapeDataString(parameter.Name)}={Uri.EscapeDataString(parameter.Value)}")
        .Prepend($"{Context}:{string.Join('/', Path)}"));

    public int Offset => Math.Max(Number("offset") ?? 0, 0);

    public string? this[string name] => Array.Find(_query, parameter => parameter.Name == name).Value;

    public string[] All(string name) => [.. _query.Where(parameter => parameter.Name == name).Select(parameter => parameter.Value)];

    public bool Flag(string name) => "true".Equals(this[name], StringComparison.OrdinalIgnoreCase);

    public SubjectName Qualify(string subject) => Context is { } context && context.Contains(':')
        ? throw new RegistryException(RegistryErrorCode.InvalidSubject, "The name of a context must not contain a colon.")
        : SubjectName.Parse(subject, Context ?? SubjectName.DefaultContext);

    /// <summary>A limit that is missing, negative or too high means <paramref name="maxLimit"/>.</summary>
    public int Limit(int maxLimit) => Number("limit") is > 0 and int limit ? Math.Min(limit, maxLimit) : maxLimit;

    /// <summary>Applies <c>offset</c> and <c>limit</c>.</summary>
    public IEnumerable<T> Page<T>(IEnumerable<T> items) => items.Skip(Offset).Take(Limit(int.MaxValue));

    /// <summary>Whether a list shows an item, according to <c>deleted</c> and <c>deletedOnly</c>.</summary>
    public bool Shows(bool isDeleted) => Flag("deletedOnly") ? isDeleted : !isDeleted || Flag("deleted");

    private int? Number(string name) => this[name] switch
    {
        null or "" => null,
        var text when int.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out int number) => number,
        _ => throw new RegistryException(RegistryErrorCode.BadRequest, $"The parameter '{name}' must be an integer."),
    };

    private static (string, string) ReadParameter(string pair)
    {
        string[] parts = pair.Replace('+', ' ').Split('=', 2);
        return (Uri.UnescapeDataString(parts[0]), parts.Length > 1 ? Uri.UnescapeDataString(parts[1]) : "");
    }
}
