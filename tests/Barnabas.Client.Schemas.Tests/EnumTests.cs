using System.Text;
using Barnabas.Client.Errors;
using Barnabas.Client.Serialization;
using Barnabas.Schemas.Languages;
using static Barnabas.Client.Schemas.Tests.TestRegistry;

namespace Barnabas.Client.Schemas.Tests;

public sealed class EnumTests : IAsyncDisposable
{
    private const string OfEarlierRelease = """
        {"$schema":"http://json-schema.org/draft-07/schema#","title":"Payment","type":"integer"}
        """;

    private readonly TestRegistry _registry = new();

    public ValueTask DisposeAsync() => _registry.DisposeAsync();

    [Fact]
    public async Task An_enum_may_gain_a_member_only_with_a_new_number()
    {
        byte[] bytes = await WriteOrderAsync(First.Payment.Card);

        Assert.Contains("Card=1", await RefusalAsync(WriteOrderAsync(Inserted.Payment.Card)));
        Assert.Contains("Bank=0", await RefusalAsync(WriteOrderAsync(Removed.Payment.Card)));
        Assert.Equal(2, (await WriteOrderAsync(Appended.Payment.Bitcoin))[4]);
        Assert.Equal("\0\0\0\0\u0001{\"Earlier\":[null,1]}", Encoding.UTF8.GetString(bytes));
    }

    [Fact]
    public async Task The_schema_of_an_earlier_release_gains_the_members_and_then_lets_no_change_in()
    {
        await _registry.RegisterAsync("orders-value", OfEarlierRelease, SchemaType.Json);
        SchemaRegistryOptions lookingUp = _registry.Options with { AutoRegisterSchemas = false };

        Assert.Equal(1, await IdAsync(First.Payment.Card, lookingUp));
        Assert.Equal(2, await IdAsync(First.Payment.Card, _registry.Options));
        Assert.Contains("ENUM_MEMBER_CHANGED", await RefusalAsync(IdAsync(Inserted.Payment.Card, _registry.Options)));
        Assert.Contains("auto.register.schemas", await RefusalAsync(IdAsync(Inserted.Payment.Card, lookingUp)));
        Assert.Contains("differently", await RefusalAsync(IdAsync(Inserted.Payment.Card, _registry.Options with { UseLatestVersion = true })));
    }

    [Fact]
    public async Task Keys_keep_their_id_and_so_their_partition()
    {
        await _registry.RegisterAsync("orders-key", OfEarlierRelease, SchemaType.Json);

        Assert.Equal(1, await IdAsync(First.Payment.Card, _registry.Options, RecordPart.Key));
        Assert.Equal(1, await IdAsync(Appended.Payment.Card, _registry.Options, RecordPart.Key));
    }

    private static async Task<string> RefusalAsync(Task writing) => (await Assert.ThrowsAsync<KafkaException>(() => writing)).Message;

    private static async Task<int> IdAsync<T>(T value, SchemaRegistryOptions options, RecordPart part = RecordPart.Value) =>
        (await WriteAsync(Serializers.JsonSchema<T>(registry: options), value, part: part))[4];

    private Task<byte[]> WriteOrderAsync<T>(T payment)
        where T : struct => WriteAsync(Serializers.JsonSchema<Sale<T>>(registry: _registry.Options), new Sale<T>([null, payment]));

    private sealed record Sale<T>(T?[] Earlier)
        where T : struct;

    private static class First
    {
        public enum Payment { Bank, Card }
    }

    private static class Inserted
    {
        public enum Payment { Bank, Bitcoin, Card }
    }

    private static class Removed
    {
        public enum Payment { Card }
    }

    private static class Appended
    {
        public enum Payment { Bank, Card, Bitcoin }
    }
}
