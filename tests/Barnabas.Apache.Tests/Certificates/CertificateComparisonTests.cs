using Barnabas.Network.Tests.Tls;

namespace Barnabas.Apache.Tests.Certificates;

public sealed class CertificateComparisonTests
{
    [Fact]
    public async Task Java_accepts_the_same_chains_except_where_we_are_stricter()
    {
        await JavaProgram.RequireAsync("4.3");
        string program = Path.Combine(Repository.Root, "tests", "Barnabas.Apache.Tests", "Certificates", "JavaTrust.java");
        string table = string.Concat(CertificateCase.All.Select(static pair =>
            $"{pair.Key}\t{string.Join('\t', pair.Value.Chain.Prepend(pair.Value.Trusted).Select(static certificate => Convert.ToBase64String(certificate.RawData)))}\n"));

        ToolResult java = (await Tool.RunAsync("java", await JavaCommand.DescribeAsync("4.3", "256m", program), table, bound: TimeSpan.FromMinutes(3))).Succeeded();

        string[] ours = [.. CertificateCase.All.Select(static pair => $"{pair.Key}: {Verdict(pair.Value, asServer: false)} {Verdict(pair.Value, asServer: true)}")];
        Assert.Equal(ours.Length, java.Lines.Length);
        Assert.Empty(java.Lines.Except(ours));
    }

    private static string Verdict(CertificateCase chain, bool asServer) => chain.OurFault(asServer) is null != chain.IsStricter ? "accepted" : "refused";
}
