namespace Barnabas.Tools.Tests.Everyday;

public sealed class SchemaVerbTests : Workstation
{
    [Fact]
    public async Task A_subject_needs_no_flag_and_the_registry_has_the_flag_of_the_other_commands()
    {
        string schemas = $"schemas --schema-registry {Kafka.SchemaRegistryUrl}";
        await File.WriteAllTextAsync(Path.Combine(Home, "1.avsc"), "\"string\"");

        Assert.Contains("version 1 of orders-value", (await LinesAsync($"{schemas} register orders-value --file ~/1.avsc"))[0]);
        Assert.Equal(["\"string\""], await LinesAsync($"schemas get orders-value --schema-registry {Kafka.SchemaRegistryUrl}"));
        Assert.Equal(["FULL"], await LinesAsync($"{schemas} level orders-value --set full"));
        Assert.Equal(["BACKWARD"], await LinesAsync($"{schemas} level"));
        Assert.Contains("--subject cannot be used with", await ErrorAsync($"{schemas} delete orders-value --subject other"));
        Assert.Contains("Exactly one of", await ErrorAsync($"{schemas} get orders-value --id 1"));
        Assert.Contains("There is no flag '-x'", await ErrorAsync($"{schemas} mode --set readonly -x"));
        Assert.Contains("did you mean --deleted", await ErrorAsync($"{schemas} list --delted"));
        Assert.Equal(["Soft-deleted version 1 of orders-value."], await LinesAsync($"{schemas} delete orders-value"));
    }
}
