using Mono.Cecil;
using Mono.Cecil.Cil;

namespace Barnabas.Architecture.Tests;

/// <summary>A task that nobody keeps hides its failure and outlives its part. A broker's parts give theirs to <c>NodeTasks</c>.</summary>
public sealed class DiscardedTaskTests
{
    private static readonly string[] Assemblies = ["Protocol", "Network", "Raft", "Metadata", "Coordination", "ZooKeeper", "Broker", "Monitoring"];

    /// <summary>The types that may discard a task, by what ends their work instead.</summary>
    private static readonly string[] Excepted =
    [
        // The owner itself, which counts what runs.
        "Barnabas.Broker.Background.NodeTasks",

        // The work of one connection or request, which ends when the connection closes.
        "Barnabas.Broker.Requests.RequestDispatcher",
        "Barnabas.Network.Brokers.BrokerLink",
        "Barnabas.Network.Brokers.DirectAnswer",
        "Barnabas.Network.Brokers.SessionRenewal",
        "Barnabas.Network.Brokers.Turn",
        "Barnabas.Network.Connecting.AddressRace",
        "Barnabas.Network.Connecting.KafkaConnection",
        "Barnabas.Network.Serving.ResponseQueue",
        "Barnabas.Network.Serving.ServerConnection",
        "Barnabas.Network.Serving.SocketServer",
        "Barnabas.ZooKeeper.Serving.Listener",
        "Barnabas.ZooKeeper.Wire.FrameChannel",

        // Waits that only pass their outcome on to a loop or a completion, which its owner awaits.
        "Barnabas.Coordination.Runtime.ShardLoop`1",
        "Barnabas.Raft.Quorum.ReplicatedQuorum",
        "Barnabas.ZooKeeper.Ensemble.Replica",
        "Barnabas.ZooKeeper.Sessions.ZooKeeperClient",
    ];

    [Fact]
    public void Servers_discard_no_task()
    {
        string[] found = [.. Assemblies.SelectMany(static name => DiscardingTypes($"Barnabas.{name}.dll"))];
        string[] unexpected = [.. found.Except(Excepted)];

        Assert.True(unexpected.Length == 0, $"These types discard a task. Await it, or give it to NodeTasks:\n{string.Join('\n', unexpected)}");
        Assert.Empty(Excepted.Except(found));
    }

    [Fact]
    public void Each_way_to_discard_a_task_is_found()
    {
        using ModuleDefinition module = ModuleDefinition.ReadModule(typeof(DiscardedTaskTests).Assembly.Location);
        TypeDefinition samples = module.GetType(typeof(DiscardedTaskTests).FullName).NestedTypes.Single(static type => type.Name == nameof(Samples));

        Assert.Equal(
            [nameof(Samples.Assigned), nameof(Samples.Conditional), nameof(Samples.Statement), nameof(Samples.AsyncVoid)],
            samples.Methods.Where(Discards).Select(static method => method.Name));
    }

    private static string[] DiscardingTypes(string file)
    {
        using ModuleDefinition module = ModuleDefinition.ReadModule(Path.Combine(AppContext.BaseDirectory, file));
        return [.. module.Types.Where(Discards).Select(static type => type.FullName)];
    }

    private static bool Discards(TypeDefinition type) => type.Methods.Any(Discards) || type.NestedTypes.Any(Discards);

    private static bool Discards(MethodDefinition method) =>
        IsAsyncVoid(method) || (method.HasBody && method.Body.Instructions.Any(static call => ReturnsTask(call) && IsPopped(call)));

    private static bool IsAsyncVoid(MethodDefinition method) =>
        method.ReturnType.MetadataType == MetadataType.Void
        && method.CustomAttributes.Any(static attribute => attribute.AttributeType.Name == "AsyncStateMachineAttribute");

    private static bool ReturnsTask(Instruction instruction) =>
        instruction.OpCode.FlowControl == FlowControl.Call && instruction.Operand is MethodReference called && IsTask(ReturnTypeOf(called));

    /// <summary>A delegate's <c>Invoke</c> returns a type parameter of the delegate.</summary>
    private static TypeReference ReturnTypeOf(MethodReference called) =>
        called is { Name: "Invoke", ReturnType: GenericParameter { Type: GenericParameterType.Type } result, DeclaringType: GenericInstanceType owner }
            ? owner.GenericArguments[result.Position]
            : called.ReturnType;

    private static bool IsTask(TypeReference type) =>
        type is { Namespace: "System.Threading.Tasks", Name: "Task" or "Task`1" or "ValueTask" or "ValueTask`1" };

    private static bool IsPopped(Instruction call)
    {
        Instruction next = call.Next;
        while (next.OpCode.FlowControl == FlowControl.Branch)
        {
            next = (Instruction)next.Operand;
        }

        return next.OpCode == OpCodes.Pop;
    }

    private static class Samples
    {
        public static void Assigned(Func<Task<int>> work) => _ = work();

        public static void Conditional(Stream? stream) => _ = stream?.DisposeAsync().AsTask();

        public static void Statement(Stream stream) => stream.FlushAsync();

        public static async void AsyncVoid(Stream stream) => await stream.FlushAsync();

        public static Task Returned(Stream stream) => stream.FlushAsync();
    }
}
