namespace Barnabas.Differential.Tests.Conversations;

public sealed class ClassicRecordTests(ClassicRecordSuite suite) : IClassFixture<ClassicRecordSuite>
{
    [Fact]
    public Task Records_are_the_same() => suite.AssertSameAsync(ClassicRecordSuite.OnlyCase);
}
