using Barnabas.Tools.Tests.Running;

namespace Barnabas.Tools.EndToEnd.Tests.Running;

public sealed class RecordingTests
{
    /// <summary>Recording is rare, and the compiler would not notice a renamed class or method.</summary>
    [Fact]
    public void Recording_finds_the_runner_of_apaches_tools() => Assert.Equal(new Recording.Runner(ApacheTool.RunAsync), Recording.Load());
}
