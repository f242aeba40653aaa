namespace Barnabas.Differential.Tests.Conversations;

public sealed class ConsumerConversationTests(ConsumerSuite suite) : IClassFixture<ConsumerSuite>
{
    public static TheoryData<string> Names => [.. ConsumerSuite.Alike.Select(static conversation => conversation.Name)];

    public static TheoryData<string> Deviations => [.. ConsumerDeviations.All.Select(static deviation => deviation.Conversation.Name)];

    [Theory]
    [MemberData(nameof(Deviations))]
    public async Task Answers_differ_only_as_intended(string conversation)
    {
        string expected = ConsumerDeviations.All.Single(deviation => deviation.Conversation.Name == conversation).Differences;

        var differences = await suite.CompareAsync(conversation);

        Assert.NotEmpty(differences);
        Assert.All(differences, difference => Assert.Matches(expected, difference.What));
    }

    [Theory]
    [MemberData(nameof(Names))]
    public Task Answers_are_the_same(string conversation) => suite.AssertSameAsync(conversation);
}
