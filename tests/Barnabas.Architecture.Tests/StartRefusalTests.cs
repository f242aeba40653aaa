using Mono.Cecil;
using Mono.Cecil.Cil;

namespace Barnabas.Architecture.Tests;

/// <summary>Keeps <c>barnabas server check</c> complete: it reaches every refusal of a start that it could foresee.</summary>
public sealed class StartRefusalTests
{
    /// <summary>The types with refusals that the check does not reach, and what those refusals need.</summary>
    private static readonly Dictionary<string, string> Beyond = new()
    {
        ["BrokerConfiguration"] = "nothing: both commands read their settings first",
        ["MisspeltDirectories"] = "nothing: both commands read their settings first",
        ["PropertiesReader"] = "nothing: both commands read their settings first",
        ["SafeDefaults"] = "nothing: both commands read their settings first",
        ["BrokerParts"] = "ports and open logs",
        ["MetadataDirectoryPart"] = "the directory's lock",
        ["KafkaBroker"] = "a wait",
        ["LogDirectoryPreparation"] = "a wait for the name service",
        ["BrokerMembership"] = "the controllers",
        ["ControllerLoop"] = "an election",
        ["LeaderWait"] = "the controllers",
        ["OwnRegistration"] = "the controllers",
        ["QuorumMetadata"] = "the controllers",
        ["BrokerLoop"] = "ZooKeeper",
        ["BrokerPresence"] = "ZooKeeper",
        ["Enrollment"] = "ZooKeeper",
        ["ZooKeeperMetadata"] = "ZooKeeper",
    };

    [Fact]
    public void Check_reaches_every_refusal_that_needs_no_network()
    {
        using ModuleDefinition module = ModuleDefinition.ReadModule(Path.Combine(AppContext.BaseDirectory, "Barnabas.Broker.dll"));
        HashSet<MethodDefinition> reached = [];
        Visit(module.GetType("Barnabas.Broker.Lifecycle.StartCheck").Methods.Single(static method => method.Name == "RunAsync"), reached);

        var refusing = module.GetTypes().SelectMany(static type => type.Methods).Where(Refuses);
        string[] missed = [.. refusing.Except(reached).Select(static method => OwnerOf(method.DeclaringType).Name).Distinct()];

        Assert.True(
            Beyond.Keys.ToHashSet().SetEquals(missed),
            $"Let StartCheck call the refusals of [{string.Join(", ", missed.Except(Beyond.Keys))}], or list here what they need. "
            + $"Remove [{string.Join(", ", Beyond.Keys.Except(missed))}] from the list.");
    }

    private static void Visit(MethodDefinition method, HashSet<MethodDefinition> reached)
    {
        if (!method.HasBody || !reached.Add(method))
        {
            return;
        }

        // The code of an async method or an iterator is in a type of its own.
        var stateMachines = method.CustomAttributes
            .Where(static attribute => attribute.AttributeType.Name.EndsWith("StateMachineAttribute", StringComparison.Ordinal))
            .Select(static attribute => (TypeReference)attribute.ConstructorArguments[0].Value);
        var called = method.Body.Instructions.Select(static instruction => instruction.Operand).OfType<MethodDefinition>();
        foreach (MethodDefinition next in called.Concat(stateMachines.SelectMany(static type => type.Resolve().Methods)))
        {
            Visit(next, reached);
        }
    }

    private static bool Refuses(MethodDefinition method) => method.HasBody && method.Body.Instructions.Any(static instruction =>
        instruction.OpCode == OpCodes.Newobj
        && instruction.Operand is MethodReference { DeclaringType.Name: "BrokerStartException" or "ConfigurationException" });

    private static TypeDefinition OwnerOf(TypeDefinition type) => type.DeclaringType is { } outer ? OwnerOf(outer) : type;
}
