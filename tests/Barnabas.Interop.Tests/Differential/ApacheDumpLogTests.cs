using Barnabas.Differential.Tests.Conversations;

namespace Barnabas.Interop.Tests.Differential;

/// <summary>As <see cref="ClassicRecordTests"/>, but Apache Kafka's own tool reads what we wrote.</summary>
public sealed class ApacheDumpLogTests
{
    [Fact]
    public async Task Our_group_records_read_like_those_of_Apache_Kafka()
    {
        ApacheKafka.Require();
        await using var suite = new ClassicRecordSuite { DumpLog = DumpAsync };
        await suite.InitializeAsync();

        await suite.AssertSameAsync(ClassicRecordSuite.OnlyCase);
    }

    internal static async Task<string> DumpAsync(string[] arguments) => (await Tool.JavaAsync("dump-log", string.Join(' ', arguments))).Succeeded().Out;
}
