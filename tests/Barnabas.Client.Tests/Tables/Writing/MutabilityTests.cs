using System.Collections.Immutable;
using Barnabas.Client.Tables.Writing;

namespace Barnabas.Client.Tests.Tables.Writing;

public sealed class MutabilityTests
{
    [Theory]
    [InlineData(typeof(string), false)]
    [InlineData(typeof(Holder<decimal?>), false)]
    [InlineData(typeof(Holder<(DateTimeOffset, Guid, DayOfWeek)>), false)]
    [InlineData(typeof(Holder<ImmutableArray<string>>), false)]
    [InlineData(typeof(Holder<ImmutableArray<Counter>>), true)]
    [InlineData(typeof(Holder<List<int>>), true)]
    [InlineData(typeof(Holder<IReadOnlyList<int>>), true)]
    [InlineData(typeof(byte[]), true)]
    [InlineData(typeof(Counter), true)]
    [InlineData(typeof(NamedCounter), true)]
    public void A_type_is_mutable_if_anything_that_it_holds_can_change(Type type, bool isMutable) =>
        Assert.Equal(isMutable, Mutability.Allows(type));

    public sealed record Holder<T>(T Value, Holder<T>? Next);

    public class Counter
    {
        public int Count { get; set; }
    }

    public sealed class NamedCounter : Counter;
}
