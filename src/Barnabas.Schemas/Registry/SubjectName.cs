namespace Barnabas.Schemas.Registry;

/// <summary>A subject in its context. Without a name it stands for the context itself.</summary>
internal readonly record struct SubjectName(string Context, string Name) : IComparable<SubjectName>
{
    public const string DefaultContext = ".";

    /// <summary>Holds no schemas, only the settings that all contexts fall back to.</summary>
    public const string GlobalContext = ".__GLOBAL";

    /// <summary>Matches every context in a prefix.</summary>
    public const string AnyContext = "*";

    public const int MaxLength = 1024;

    public bool IsContext => Name.Length == 0;

    /// <summary>The topic whose ACLs apply.</summary>
    public string Topic => ToString() switch
    {
        var name when name.EndsWith("-value", StringComparison.Ordinal) => name[..^6],
        var name when name.EndsWith("-key", StringComparison.Ordinal) => name[..^4],
        var name => name,
    };

    /// <summary>Splits <c>:.context:name</c>. A name without a context belongs to <paramref name="context"/>.</summary>
    public static SubjectName Parse(string text, string context = DefaultContext)
    {
        // A name in the default context is printed bare, so it must not look like a qualified one itself.
        var name = text.AsSpan();
        while (name.StartsWith(":.") || name.StartsWith(":*:"))
        {
            int end = name[1..].IndexOf(':');
            context = (end < 0 ? name[1..] : name.Slice(1, end)).ToString();
            name = end < 0 ? [] : name[(end + 2)..];
            if (context != DefaultContext)
            {
                break;
            }
        }

        return new SubjectName(context, name.Length == text.Length ? text : name.ToString());
    }

    /// <summary>The context as it is written before a name, such as <c>:.prod:</c>, or nothing.</summary>
    public static string PrefixOf(string text) =>
        text.StartsWith(":.", StringComparison.Ordinal) && text.IndexOf(':', 2) is > 0 and var end ? text[..(end + 1)] : "";

    /// <summary>Refuses a name that must not be written to the topic.</summary>
    public void Validate(bool mayBeContext)
    {
        string? error = ToString() switch
        {
            { Length: > MaxLength } => $"it is longer than {MaxLength} characters",
            var text when text.Any(char.IsControl) => "it contains a control character",
            _ when !Context.All(c => char.IsLetterOrDigit(c) || c is '.' or '_' or '-') => "a context may contain only letters, digits, '.', '_' and '-'",
            _ when IsContext => mayBeContext ? null : "it names a context, but no subject in it",
            _ when Name is "__GLOBAL" or "__EMPTY" || Context == GlobalContext => "the name is reserved",
            _ => null,
        };
        if (error is not null)
        {
            throw new RegistryException(RegistryErrorCode.InvalidSubject, $"The subject is not valid: {error}.");
        }
    }

    public int CompareTo(SubjectName other) =>
        string.CompareOrdinal(Context, other.Context) is not 0 and var order ? order : string.CompareOrdinal(Name, other.Name);

    public override string ToString() => Context == DefaultContext ? Name : $":{Context}:{Name}";
}
