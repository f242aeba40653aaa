using System.Reflection;
using System.Text.RegularExpressions;
using PublicApiGenerator;

namespace Barnabas.Architecture.Tests.Releases;

/// <summary>
/// The types that assemblies offer, by name. As text, a type is a line and its members are indented lines below it. Names are written out, attributes left out.
/// </summary>
internal sealed partial class PublicApi
{
    private readonly SortedDictionary<string, PublicType> _types = new(StringComparer.Ordinal);

    public IReadOnlyDictionary<string, PublicType> Types => _types;

    /// <summary>Leaves out the generated requests and responses, which other tests compare with Kafka's schemas.</summary>
    public static PublicApi Of(params IEnumerable<Assembly> assemblies)
    {
        PublicApi api = new();
        foreach (Assembly assembly in assemblies)
        {
            api.Read(assembly);
        }

        return api;
    }

    public static PublicApi Parse(string text)
    {
        PublicApi api = new();
        foreach (string line in text.Split('\n', StringSplitOptions.RemoveEmptyEntries))
        {
            if (line[0] == ' ')
            {
                api._types.Last().Value.Members.Add(line.Trim());
            }
            else
            {
                api.Add(line, scope: "");
            }
        }

        return api;
    }

    public override string ToString() =>
        string.Concat(_types.Values.Select(type => $"{type.Declaration}\n{string.Concat(type.Members.Select(member => $"    {member}\n"))}"));

    private void Read(Assembly assembly)
    {
        var options = new ApiGeneratorOptions { IncludeAssemblyAttributes = false, DenyNamespacePrefixes = ["Barnabas.Protocol.Messages"] };
        ReadSource(assembly.GeneratePublicApi(options));
        foreach (Type type in assembly.GetExportedTypes())
        {
            if (_types.TryGetValue(NameOf(type), out PublicType? described))
            {
                described.Members.UnionWith(Unwritten(type));
            }
        }
    }

    /// <summary>Reads the generator's C#: a line ends a member, begins a scope, or goes on in the next line.</summary>
    private void ReadSource(string source)
    {
        Stack<string> scopes = new([""]);
        string pending = "", tupleNames = "";
        foreach (string line in source.Split('\n').Select(line => line.Trim()).Where(line => line.Length > 0))
        {
            if (line == "}")
            {
                scopes.Pop();
                continue;
            }

            if (line == "{")
            {
                scopes.Push(pending.StartsWith("namespace ", StringComparison.Ordinal) ? pending["namespace ".Length..] : Add(pending, scopes.Peek()));
                pending = "";
                continue;
            }

            pending = pending.Length == 0 ? line : $"{pending} {line}";
            if (pending[0] == '[')
            {
                if (!pending.EndsWith(']'))
                {
                    continue;
                }

                if (pending.Contains("TupleElementNames", StringComparison.Ordinal))
                {
                    tupleNames = $"({string.Join(", ", Quoted().Matches(pending).Select(match => match.Groups[1].Value))}) ";
                }

                pending = "";
            }
            else if (pending[^1] is ';' or ',' or '}')
            {
                string member = tupleNames + InlineAttribute().Replace(pending, "");
                if (Declaration().IsMatch(member) || !_types.TryGetValue(scopes.Peek(), out PublicType? type))
                {
                    Add(member.Replace(" { }", "", StringComparison.Ordinal), scopes.Peek());
                }
                else
                {
                    type.Members.Add(member);
                }

                pending = tupleNames = "";
            }
        }
    }

    /// <summary>Adds a type by its declaration and gives its full name.</summary>
    private string Add(string declaration, string scope)
    {
        Match parts = Declaration().Match(declaration);
        string prefix = scope.Length == 0 ? "" : scope + ".";
        string name = prefix + (parts.Success ? Variance().Replace(parts.Groups["name"].Value, "") : declaration);
        _types[name] = new PublicType(name, parts.Success ? $"{parts.Groups["kind"].Value}{prefix}{parts.Groups["name"].Value}{parts.Groups["rules"].Value}" : name);
        return name;
    }

    /// <summary>
    /// What the generator leaves out: everything that the type can be converted to, the parts of a record that the compiler writes, and the members that an implementation has to bring.
    /// </summary>
    private static IEnumerable<string> Unwritten(Type type)
    {
        const BindingFlags Declared = BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.Instance | BindingFlags.DeclaredOnly;
        if (type.IsEnum)
        {
            yield return $"is: {type.GetEnumUnderlyingType()}";
            yield break;
        }

        for (Type? ancestor = type.BaseType; ancestor is not null && ancestor != typeof(object); ancestor = ancestor.BaseType)
        {
            yield return $"is: {ancestor}";
        }

        foreach (Type contract in type.GetInterfaces().Where(contract => contract.IsVisible))
        {
            yield return $"is: {contract}";
        }

        if (type.GetMethod("<Clone>$") is not null)
        {
            yield return "record";
        }

        foreach (MethodInfo method in type.GetMethods(Declared).Where(method => method is { Name: "Deconstruct", IsPublic: true }))
        {
            yield return $"deconstructs: {method}";
        }

        if (type.IsInterface)
        {
            Type[] parts = [type, .. type.GetInterfaces()];
            HashSet<string> provided = [.. parts.SelectMany(part => part.GetMethods(Declared)).Where(method => !method.IsAbstract).Select(method => method.Name)];
            foreach (MethodInfo method in parts.SelectMany(part => part.GetMethods()).Where(method => method.IsAbstract))
            {
                if (!provided.Contains($"{method.DeclaringType!.FullName}.{method.Name}"))
                {
                    yield return $"implement: {method}";
                }
            }
        }
        else if (type.IsAbstract && type.GetConstructors(Declared).Any(constructor => constructor.IsPublic || constructor.IsFamily || constructor.IsFamilyOrAssembly))
        {
            foreach (MethodInfo method in type.GetMethods(Declared & ~BindingFlags.DeclaredOnly).Where(method => method.IsAbstract))
            {
                yield return $"implement: {method}";
            }
        }
    }

    private static string NameOf(Type type)
    {
        string name = type.Name.Split('`')[0];
        string[] own = [.. type.GetGenericArguments().Skip(type.DeclaringType?.GetGenericArguments().Length ?? 0).Select(argument => argument.Name)];
        string scope = type.DeclaringType is { } outer ? NameOf(outer) : type.Namespace ?? "";
        return (scope.Length == 0 ? "" : scope + ".") + name + (own.Length == 0 ? "" : $"<{string.Join(", ", own)}>");
    }

    [GeneratedRegex(@"^(?<kind>((public|protected|static|abstract|sealed|readonly|ref) )*(class|struct|interface|enum) )(?<name>.+?)( : .+?)?(?<rules> where .*)?$")]
    private static partial Regex Declaration();

    [GeneratedRegex("(?<=[<,] ?)(in|out) ")]
    private static partial Regex Variance();

    [GeneratedRegex(@"\[System\.[^\]]*\]\s*")]
    private static partial Regex InlineAttribute();

    [GeneratedRegex("\"(\\w*)\"")]
    private static partial Regex Quoted();
}

/// <summary>A type: its declaration, and what it offers, a line each.</summary>
internal sealed record PublicType(string Name, string Declaration)
{
    public SortedSet<string> Members { get; } = new(StringComparer.Ordinal);
}
