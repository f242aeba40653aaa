namespace Barnabas.Differential.Tests.Conversations;

public sealed class ClassicConversationTests(ClassicSuite suite) : IClassFixture<ClassicSuite>
{
    public static TheoryData<string> Names => [.. ClassicSuite.All.Select(static conversation => conversation.Name)];

    [Theory]
    [MemberData(nameof(Names))]
    public Task Answers_are_the_same(string conversation) => suite.AssertSameAsync(conversation);
}
