using Barnabas.Client.Records;
using Barnabas.Client.Tables.Writing;

namespace Barnabas.Client.Tests.Tables.Writing;

public sealed class KeyOwnersTests
{
    private readonly KeyOwners _owners = new("totals");

    [Fact]
    public void A_claim_from_the_topic_has_the_number_of_the_same_local_owner()
    {
        var owner = new KeyOwner(new TopicPartition("payments", 3), "a group");

        int number = NumberOf("totals payments 3 a group");

        Assert.Equal((number, owner), (_owners.NumberOf(owner), _owners[number]));
        Assert.NotEqual(number, NumberOf("totals payments 4 a group"));
    }

    [Theory]
    [InlineData("upstream payments 3 group")]
    [InlineData("totals payments three group")]
    [InlineData("totals payments 3")]
    [InlineData(null)]
    public void A_copied_or_malformed_header_claims_nothing(string? claim) => Assert.Equal(KeyOwners.None, NumberOf(claim));

    [Fact]
    public void Claims_from_the_topic_take_bounded_memory()
    {
        string group = new('g', 100_000);

        int kept = Enumerable.Range(0, 100).Count(partition => NumberOf($"totals payments {partition} {group}") != KeyOwners.None);

        Assert.InRange(kept, 1, 50);
    }

    private int NumberOf(string? claim) => _owners.NumberIn(new Headers().Add("barnabas-key-owner", claim));
}
