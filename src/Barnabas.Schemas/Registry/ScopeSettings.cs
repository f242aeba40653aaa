using System.Collections.Immutable;

namespace Barnabas.Schemas.Registry;

/// <summary>The configurations and modes of subjects and contexts. Immutable.</summary>
internal sealed record ScopeSettings
{
    private static readonly SubjectName Default = new(SubjectName.DefaultContext, "");
    private static readonly SubjectName Global = new(SubjectName.GlobalContext, "");

    public static ScopeSettings Empty { get; } = new();

    public ImmutableDictionary<SubjectName, ScopeConfig> Configs { get; private init; } = ImmutableDictionary<SubjectName, ScopeConfig>.Empty;

    public ImmutableDictionary<SubjectName, string> Modes { get; private init; } = ImmutableDictionary<SubjectName, string>.Empty;

    /// <summary>The aliases of the subjects that are named after topics, so that validating a record need not build the subject's name.</summary>
    public ImmutableDictionary<(string Topic, bool IsKey), SubjectName> TopicAliases { get; private init; } =
        ImmutableDictionary<(string, bool), SubjectName>.Empty;

    /// <summary>An estimate of their memory.</summary>
    public long Bytes { get; private init; }

    public ScopeSettings WithConfig(SubjectName scope, ScopeConfig? config)
    {
        var aliases = TopicAliases;
        if (scope.Context == SubjectName.DefaultContext && scope.Topic != scope.Name)
        {
            var key = (scope.Topic, scope.Name.EndsWith("-key", StringComparison.Ordinal));
            aliases = config?.Alias is { } alias ? aliases.SetItem(key, SubjectName.Parse(alias)) : aliases.Remove(key);
        }

        return this with
        {
            Configs = config is null ? Configs.Remove(scope) : Configs.SetItem(scope, config),
            TopicAliases = aliases,
            Bytes = Bytes + BytesOf(scope, config) - BytesOf(scope, Configs.GetValueOrDefault(scope)),
        };
    }

    public ScopeSettings WithMode(SubjectName scope, string? mode)
    {
        var modes = mode is null ? Modes.Remove(scope) : Modes.SetItem(scope, mode);
        return this with { Modes = modes, Bytes = Bytes + ((modes.Count - Modes.Count) * BytesOf(scope)) };
    }

    /// <summary>The configurations that apply to a scope, the narrowest first.</summary>
    public IEnumerable<ScopeConfig> ConfigsFor(SubjectName scope) => Enclosing(scope).Select(Configs.GetValueOrDefault).OfType<ScopeConfig>();

    public T? Inherited<T>(SubjectName scope, Func<ScopeConfig, T?> setting) => ConfigsFor(scope).Select(setting).FirstOrDefault(value => value is not null);

    public CompatibilityLevel LevelOf(SubjectName scope) => Inherited(scope, config => config.Level) ?? CompatibilityLevel.Default;

    public string ModeOf(SubjectName scope) => Enclosing(scope).Append(Default).Any(wider => Modes.GetValueOrDefault(wider) == RegistryMode.ReadOnlyOverride)
        ? RegistryMode.ReadOnlyOverride
        : Enclosing(scope).Select(Modes.GetValueOrDefault).FirstOrDefault(mode => mode is not null) ?? RegistryMode.ReadWrite;

    public void DemandWritable(SubjectName scope)
    {
        if (ModeOf(scope) is not (RegistryMode.ReadWrite or RegistryMode.Import))
        {
            throw new RegistryException(
                RegistryErrorCode.NotPermitted, $"{(scope.IsContext ? $"Context {scope.Context}" : $"Subject {scope}")} is in read-only mode");
        }
    }

    /// <summary>Follows an alias. The alias of an alias is not followed, so there are no cycles.</summary>
    public SubjectName Resolve(SubjectName subject) =>
        !subject.IsContext && Configs.GetValueOrDefault(subject)?.Alias is { } alias ? SubjectName.Parse(alias, subject.Context) : subject;

    private static SubjectName[] Enclosing(SubjectName scope) => [scope, scope with { Name = "" }, Global];

    private static long BytesOf(SubjectName scope) => 256 + (4L * (scope.Context.Length + scope.Name.Length));

    private static long BytesOf(SubjectName scope, ScopeConfig? config) => config is null ? 0 : BytesOf(scope) + config.Bytes;
}
