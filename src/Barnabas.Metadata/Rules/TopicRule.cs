namespace Barnabas.Metadata.Rules;

/// <summary>
/// One rule for topics. Its text is a list of terms, such as <c>prefix=prod. replicas=3.. protected=true</c>, and is stored in the
/// cluster-wide setting <see cref="KeyPrefix"/> plus the rule's name. Immutable.
/// </summary>
internal sealed class TopicRule
{
    public const string Family = "barnabas.topic.rule";
    public const string KeyPrefix = Family + ".";
    public const string PrefixKey = "prefix";
    public const string ExceptKey = "except";
    public const string ProtectedKey = "protected";
    public const string ExemptKey = "exempt";

    internal const int MaxLength = 2000;

    /// <summary>An exception that stands for all internal topics of Kafka Streams.</summary>
    private const string Streams = "@streams";

    private readonly List<Demand> _demands = [];
    private readonly List<string> _errors = [];
    private string _prefix = "";
    private string[] _exceptions = [];

    /// <summary>Skips the terms that are wrong, so that one from a later release does not switch the others off.</summary>
    public TopicRule(string name, string text)
    {
        Name = name;
        Text = text;
        if (TopicName.Fault(name) is not null)
        {
            _errors.Add("A rule's name consists of letters, digits, '.', '_' and '-'.");
        }

        if (text.Length > MaxLength)
        {
            _errors.Add($"A rule can have {MaxLength} characters at most.");
            return;
        }

        HashSet<string> seen = [];
        foreach (var (key, value) in TermsOf(text))
        {
            try
            {
                Read(seen.Add(key) ? key : throw new FormatException($"{key} appears twice."), value);
            }
            catch (FormatException mistake)
            {
                _errors.Add(mistake.Message);
            }
        }

        if (seen.IsSubsetOf([PrefixKey, ExceptKey, ExemptKey]))
        {
            _errors.Add("The rule demands nothing. Add a term such as replicas=3.. or protected=true.");
        }
    }

    public string Name { get; }

    public string Text { get; }

    public bool IsProtecting { get; private set; }

    public IReadOnlyList<string> Exceptions => _exceptions;

    public IReadOnlyList<Exemption> Exemptions { get; private set; } = [];

    public IReadOnlyList<Demand> Demands => _demands;

    public IReadOnlyList<string> Errors => _errors;

    public static bool IsKey(string key) => key.StartsWith(KeyPrefix, StringComparison.Ordinal);

    /// <summary>A term without an equals sign has an empty value.</summary>
    public static IEnumerable<(string Key, string Value)> TermsOf(string text) =>
        from term in text.Split(default(char[]), StringSplitOptions.RemoveEmptyEntries)
        let parts = term.Split('=', 2)
        select (parts[0], parts.ElementAtOrDefault(1) ?? "");

    /// <summary>A topic of the cluster is covered only if the prefix is its whole name.</summary>
    public bool AppliesTo(string topic) =>
        topic.StartsWith(_prefix, StringComparison.Ordinal) && (!IsOfCluster(topic) || topic == _prefix) && !IsExcepted(topic);

    /// <summary>Every protection includes the registry's topic, without which records with a schema are unreadable.</summary>
    public bool Protects(string topic) => IsProtecting
        && (topic == TopicName.Schemas ? !IsExcepted(topic) : AppliesTo(topic))
        && !Exemptions.Any(one => Covers(one.Topic, topic));

    /// <summary>The rule's text with these exemptions instead of its own.</summary>
    public string TextWith(IEnumerable<Exemption> exemptions) => string.Join(
        ' ',
        TermsOf(Text).Where(static term => term.Key != ExemptKey)
            .Append((Key: ExemptKey, Value: string.Join('|', exemptions)))
            .Where(static term => term.Value != "")
            .Select(static term => $"{term.Key}={term.Value}"));

    private static bool IsOfCluster(string topic) =>
        TopicName.IsInternal(topic) || topic is TopicName.RemoteLogMetadata or TopicName.Schemas or "barnabas-helm-test";

    private static bool Covers(string exception, string topic) => exception switch
    {
        Streams => StreamsTopicNames.IsInternal(topic),
        ['*', .. var end] => topic.EndsWith(end, StringComparison.Ordinal),
        [.. var start, '*'] => topic.StartsWith(start, StringComparison.Ordinal),
        _ => topic == exception,
    };

    private static bool IsPartOfName(string text) => text is "." or ".." || TopicName.Fault(text) is null;

    private static bool IsPattern(string text) => text == Streams || (text.Count('*') <= 1 && IsPartOfName(text.Trim('*')));

    private bool IsExcepted(string topic) => _exceptions.Any(one => Covers(one, topic));

    private void Read(string key, string value)
    {
        if (key == "" || value == "")
        {
            throw new FormatException($"'{key}{value}' is not key=value, such as replicas=3.. or protected=true.");
        }

        switch (key)
        {
            case PrefixKey:
                // Even a wrong prefix applies, because the rule would otherwise cover all topics.
                _prefix = value;
                Require(IsPartOfName(value), $"prefix is '{value}': write the start of the topics' names, without wildcards.");
                break;
            case ExceptKey:
                _exceptions = value.Split('|');
                Require(_exceptions.All(IsPattern), $"except is '{value}': write names that are separated by |, and may begin or end with *.");
                break;
            case ExemptKey:
                Exemptions = [.. value.Split('|').Select(Exemption.Parse)];
                Require(Exemptions.All(static one => IsPattern(one.Topic)), "An exemption needs a topic's name, which may begin or end with *.");
                break;
            case ProtectedKey:
                Require(bool.TryParse(value, out bool isProtecting), $"protected is '{value}': write true or false.");
                IsProtecting = isProtecting;
                break;
            case TopicShape.NameKey:
                _demands.Add(NameDemand.Parse(value));
                break;
            default:
                _demands.Add(ValueDemand.Parse(key, value));
                break;
        }

        static void Require(bool isValid, string mistake)
        {
            if (!isValid)
            {
                throw new FormatException(mistake);
            }
        }
    }
}
