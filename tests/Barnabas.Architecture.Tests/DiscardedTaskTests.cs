using Mono.Cecil;
using Mono.Cecil.Cil;

namespace Barnabas.Architecture.Tests;

/// <summary>A task that nobody keeps hides its failure and outlives its part. A broker's parts give theirs to <c>NodeTasks</c>.</summary>
public sealed class DiscardedTaskTests
{
    private static readonly string[] Assemblies =
    [
        "Protocol", "Network", "Storage", "Raft", "Metadata", "Coordination", "ZooKeeper", "Schemas", "Broker",
        "Monitoring", "Operations", "Console", "ObjectStores",
    ];

    /// <summary>The calls whose task may be discarded, with where a failure goes and why no owner keeps the task.</summary>
    private static readonly string[] Excepted =
    [
        // The owner itself, which counts what runs.
        "NodeTasks calls RunAsync",
        "NodeTasks calls IgnoreAsync",

        // Started for each request or write, so an owner's lock would be on the hot path. A failure closes the connection
        // with its cause, and closing the connection ends the work.
        "RequestDispatcher calls CompleteLaterAsync",
        "ResponseQueue calls SendAsync",
        "KafkaConnection calls SendUnsentAsync",
        "FrameChannel calls Run",

        // The receive loops, which close their connection after a failure. They begin on another thread, so a stop awaits
        // the completion that they set at their end.
        "SocketServer calls RunAsync",
        "KafkaConnection calls ReceiveAsync",
        "KafkaConnection calls Run",

        // They release what arrives after its caller has given up. Waiting for that would undo the cancellation.
        "AddressRace calls AbandonAsync",
        "DirectAnswer calls DropAsync",
        "KafkaConnection calls DropAsync",
        "Turn calls PassWhenReachedAsync",

        // Only marks a failed early connection as observed. The link keeps the attempt, and the next request connects again.
        "LinkConnector calls ObserveAsync",

        // They log their failure. Each may close its own connection, which therefore cannot wait for it.
        "ServerConnection calls CancelRequestsAsync",
        "SessionRenewal calls Run",

        // They wait for another node or part, and only post the outcome, or the failure, to a loop that ignores it once it
        // has stopped. A change of leader must not wait for them.
        "ShardLoop`1 calls AwaitAsync",
        "Replica calls ForwardAsync",

        // A connection to a ZooKeeper server, which logs its failure and is closed with the listener. Its last request may
        // wait for a loop that has stopped, so the listener cannot wait for it.
        "Listener calls Run",
    ];

    [Fact]
    public void Servers_discard_no_task()
    {
        string[] found = [.. Assemblies.SelectMany(static name => DiscardedCalls($"Barnabas.{name}.dll"))];
        string[] unexpected = [.. found.Except(Excepted)];

        Assert.True(unexpected.Length == 0, $"These calls discard a task. Await it, or give it to NodeTasks:\n{string.Join('\n', unexpected)}");
        Assert.Empty(Excepted.Except(found));
    }

    [Fact]
    public void Each_way_to_discard_a_task_is_found()
    {
        using ModuleDefinition module = ModuleDefinition.ReadModule(typeof(DiscardedTaskTests).Assembly.Location);
        TypeDefinition samples = module.GetType(typeof(DiscardedTaskTests).FullName).NestedTypes.Single(static type => type.Name == nameof(Samples));

        Assert.Equal(
            [nameof(Samples.Assigned), nameof(Samples.Conditional), nameof(Samples.Statement), nameof(Samples.AsyncVoid)],
            samples.Methods.Where(static method => DiscardedIn(method).Any()).Select(static method => method.Name));
    }

    private static string[] DiscardedCalls(string file)
    {
        using ModuleDefinition module = ModuleDefinition.ReadModule(Path.Combine(AppContext.BaseDirectory, file));
        return [.. module.Types.SelectMany(DiscardedBy, static (type, called) => $"{type.Name} calls {called}")];
    }

    private static IEnumerable<string> DiscardedBy(TypeDefinition type) =>
        type.Methods.SelectMany(DiscardedIn).Concat(type.NestedTypes.SelectMany(DiscardedBy));

    private static IEnumerable<string> DiscardedIn(MethodDefinition method)
    {
        if (IsAsyncVoid(method))
        {
            return [method.Name];
        }

        IEnumerable<Instruction> instructions = method.HasBody ? method.Body.Instructions : [];
        return instructions.Where(ReturnsTask).Where(IsPopped).Select(static call => ((MethodReference)call.Operand).Name);
    }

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
