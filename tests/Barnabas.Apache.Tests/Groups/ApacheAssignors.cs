namespace Barnabas.Apache.Tests.Groups;

/// <summary>One process of Apache Kafka's assignors for all tests of a class, started by the first that asks.</summary>
public sealed class ApacheAssignors : IAsyncDisposable
{
    private ApacheProgram? _program;

    public async Task<string> AskAsync(string question) => await (_program ??= await ApacheProgram.StartAsync("ApacheAssignors.java")).AskAsync(question);

    public ValueTask DisposeAsync() => _program?.DisposeAsync() ?? ValueTask.CompletedTask;
}
