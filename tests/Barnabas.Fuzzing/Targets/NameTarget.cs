using System.Security.Cryptography.X509Certificates;
using Barnabas.Network.Tls;

namespace Barnabas.Fuzzing.Targets;

/// <summary>The subject of a peer's certificate, in DER.</summary>
internal sealed class NameTarget() : FuzzTarget("names")
{
    public override IEnumerable<byte[]> Samples =>
    [
        // CN=alice, OU="a, b", O=Jürgen, C=DE, DC=example, E=alice@example.com, which Wine cannot encode.
        .. Hex("30793120301E06092A864886F70D0109011611616C696365406578616D706C652E636F6D31173015060A0992268993F22C64011916076578616D706C65"
            + "310B30090603550406130244453110300E060355040A0C074AC3BC7267656E310D300B060355040B1304612C2062310E300C06035504031305616C696365"),
        // Two attributes in one part, as T61String and BMPString.
        .. Hex("301A3118300906035504031402E920300B060355040B1E0400FC0023"),
    ];

    public override IEnumerable<byte[]> Tokens => Hex("3080", "3180", "0000", "0603550403", "0C01", "1301", "1401", "1E02", "1C04", "2C80", "0A", "E280A8", "84FFFFFFFF");

    protected override bool Accepts(byte[] input)
    {
        X500DistinguishedName name = new(input);
        string quoted = DistinguishedName.Quote(name);
        return quoted.Length > 400 || quoted.Any(char.IsControl)
            ? throw new InvalidOperationException($"The name {quoted} could forge lines of the log, or fill it.")
            : DistinguishedName.Format(name) is not null;
    }
}
