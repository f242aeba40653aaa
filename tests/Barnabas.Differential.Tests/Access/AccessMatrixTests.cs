using Barnabas.Differential.Tests.Comparing;
using Barnabas.Protocol.Apis;

namespace Barnabas.Differential.Tests.Access;

public sealed class AccessMatrixTests(AccessMatrixSuite suite) : IClassFixture<AccessMatrixSuite>
{
    public static TheoryData<string> Rows => [.. AccessMatrixSuite.All.Keys];

    [Theory]
    [MemberData(nameof(Rows))]
    public async Task Every_user_gets_the_answer_of_Apache_Kafka(string row)
    {
        await suite.AssertSameAsync(row);

        Answers recorded = suite.Recording.Read(row);
        Assert.DoesNotContain(recorded.Variants.Values.Distinct().SelectMany(static lines => lines), static line => line.Value == "cannot be said");
        int newest = recorded.Variants.Keys.Max(static variant => variant.Version);
        bool needsRights = AllowedDifferences.Compare(recorded[new(newest, Account.Super.Name)], recorded[new(newest, Account.WithoutAcl.Name)]).Any();
        Assert.Equal(!AccessMatrixSuite.All[row].Row.IsOpen, needsRights);
    }

    [Theory]
    [InlineData(ApiListeners.Broker)]
    [InlineData(ApiListeners.Controller)]
    internal void Every_served_API_has_a_row(ApiListeners listener) => Assert.Equal(
        suite.Actual[listener].Keys.Order(), AccessMatrixSuite.All.Values.Where(one => one.Listener == listener).Select(static one => one.Row.Api).Distinct().Order());
}
