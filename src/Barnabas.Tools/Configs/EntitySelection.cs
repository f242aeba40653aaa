using System.CommandLine;
using System.CommandLine.Parsing;
using System.Globalization;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Configs;

/// <summary>
/// Determines the entities that a command line applies to: <c>--topic orders</c> and the like, or <c>--entity-type</c> with <c>--entity-name</c> and
/// <c>--entity-default</c>, which are matched by their order. Stateless.
/// </summary>
internal static class EntitySelection
{
    /// <exception cref="UsageException">There is no entity, or the flags are incompatible.</exception>
    public static ConfigEntity[] Of(Invocation run, ConfigsTool flags)
    {
        Option[] general = [flags.Type, flags.EntityName, flags.Default];
        Option[] specific = [.. flags.Named.Keys, .. flags.Defaults.Keys];
        if (general.FirstOrDefault(run.Has) is { } one && specific.FirstOrDefault(run.Has) is { } other)
        {
            throw new UsageException($"{one.Name} cannot be used with {other.Name}.");
        }

        ConfigEntity[] entities = [.. General(run, flags), .. Specific(run, flags)];
        if (entities.Length == 0)
        {
            throw new UsageException("The entity is missing: name it with --topic, --broker, --broker-defaults, --group, --user, --client or the like, or with --entity-type.");
        }

        foreach (var entity in entities)
        {
            Check(entity);
        }

        if (entities.Select(static entity => entity.Type).Distinct().Count() != entities.Length)
        {
            throw new UsageException($"{entities[0].Type} are named twice.");
        }

        if (entities.Length > 1 && entities.Any(static entity => entity.Type is not (EntityType.Users or EntityType.Clients)))
        {
            throw new UsageException("Only users and clients can be named together.");
        }

        return entities;
    }

    private static IEnumerable<ConfigEntity> Specific(Invocation run, ConfigsTool flags)
    {
        foreach (var (option, type) in flags.Named)
        {
            if (run.Get(option) is { } name)
            {
                yield return new ConfigEntity(type, name);
            }
        }

        foreach (var (option, type) in flags.Defaults)
        {
            if (run.Has(option))
            {
                yield return new ConfigEntity(type, "");
            }
        }
    }

    private static IEnumerable<ConfigEntity> General(Invocation run, ConfigsTool flags)
    {
        string[] types = run.All(flags.Type);
        string[] names = [.. NamesInOrder(run.Parsed.Tokens, flags)];
        if (names.Length > types.Length)
        {
            throw new UsageException("Each --entity-name and --entity-default needs its own --entity-type.");
        }

        return types.Select((type, i) => new ConfigEntity(type, i < names.Length ? names[i] : null));
    }

    private static IEnumerable<string> NamesInOrder(IReadOnlyList<Token> tokens, ConfigsTool flags)
    {
        for (int i = 0; i < tokens.Count; i++)
        {
            if (tokens[i].Type != TokenType.Option)
            {
                continue;
            }

            if (tokens[i].Value == flags.Default.Name)
            {
                yield return "";
            }
            else if (tokens[i].Value == flags.EntityName.Name && i + 1 < tokens.Count)
            {
                yield return tokens[i + 1].Value;
            }
        }
    }

    private static void Check(ConfigEntity entity)
    {
        if (!EntityType.All.Contains(entity.Type))
        {
            throw new UsageException($"--entity-type is '{entity.Type}'; it is one of {string.Join(", ", EntityType.All)}.");
        }

        if (entity.IsDefault && !EntityType.HasDefault(entity.Type))
        {
            throw new UsageException($"There is no default for {entity.Type}: --entity-default is for users, clients, brokers and ips.");
        }

        if (entity.IsNamed && entity.Type is EntityType.Brokers or EntityType.BrokerLoggers && !int.TryParse(entity.Name, NumberStyles.None, CultureInfo.InvariantCulture, out _))
        {
            throw new UsageException($"The entity name for {entity.Type} must be a valid integer broker id, but it is: {entity.Name}");
        }
    }
}
