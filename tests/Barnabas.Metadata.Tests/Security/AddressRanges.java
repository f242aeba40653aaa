import org.apache.kafka.server.authorizer.internals.CidrUtils;

/**
 * Prints which of some ACL hosts Apache Kafka accepts as a range, and which addresses it finds in each:
 *
 *     java -Dfile.encoding=UTF-8 -cp 'JARS OF KAFKA 4.4/*' AddressRanges.java > address-ranges.txt
 */
public class AddressRanges {
    static final String[] ADDRESSES = {
        "0.0.0.1", "8.0.0.1", "10.0.0.0", "10.0.0.1", "10.0.0.2", "10.0.0.255", "10.0.1.0", "127.0.0.1", "128.0.0.0", "255.255.255.255",
        "0:0:0:0:0:0:0:0", "0:0:0:0:0:0:0:1", "0:0:0:0:0:0:a00:1", "2001:db8:0:0:0:0:0:0", "2001:db8:0:0:0:0:0:1", "2001:db9:0:0:0:0:0:0", "fe80:0:0:0:0:0:0:1",
        "ffff:ffff:ffff:ffff:ffff:ffff:ffff:ffff",
    };

    static final String[] RANGES = {
        "10.0.0.0/24", "10.0.0.9/24", "10.0.0.0/23", "10.0.0.1/32", "10.0.0.0/31", "10.0.0.0/30", "0.0.0.0/0", "10.0.0.1/0", "0.0.0.0/1", "128.0.0.0/1", "0.0.0.0/32",
        "0.0.0.0/8", "255.255.255.255/32", "010.0.0.0/8", "10.0.0.0/08", "10.0.0.0/008", "0010.0.0.0/8", "10.0.0.0/33", "10.0.0.0/-1", "10.0.0.0/+8", "10.0.0.0/", "/8", "/",
        "10.0.0/8", "10/8", "10.0.0.0.0/8", "10..0.0/8", "256.0.0.0/8", "0xa.0.0.0/8", " 10.0.0.0/8", "10.0.0.0/8 ", "10.0.0.0/8/8", "10.0.0.0/255.0.0.0", "*/8", "a/b",
        "::/0", "::/1", "::/96", "::/128", "::1/128", "::1/127", "2001:db8::/32", "2001:DB8::5/31", "2001:db8:0:0:0:0:0:1/128", "2001:0db8::/64", "02001:db8::/32",
        "8000::/1", "fe80::/10", "fe80::1%1/64", "[2001:db8::]/32", "[::1]:80/128", "::/129", "::/-1", "::/-0", "::1/+128", "::1/0128", "::1/", "::1/ 128", "::1/128/", "::1/128/1",
        "::ffff:10.0.0.0/120", "::ffff:a00:0/120", "::ffff:0:0/96", "::10.0.0.0/120", "::010.0.0.0/120", "::10.0.0/120", "2001:db8/32", "1::2::3/64", "12345::/16", ":/0",
        "2001:db8:0:0:0:0:0::/32", "2001:db8:0:0:0:0:0:0::/32", "::/\u0663", "1:2:3:4:5:6:10.0.0.1/8", "1:2:3:4:5:6:7:8:/8", ":1::/8", ":::/8",
        "::10.0.0.1:1/8", "10.0.0.1::/8", "::1%/8", "1:2:3:4:5:6:7:8:9/8", "10.0.0.0/\u0663",
    };

    public static void main(String[] arguments) {
        System.out.println(String.join(",", ADDRESSES));
        for (String range : RANGES) {
            StringBuilder line = new StringBuilder(range).append(',');
            try {
                CidrUtils.validate(range);
                line.append("valid,");
            } catch (IllegalArgumentException e) {
                line.append("invalid,");
            }

            for (String address : ADDRESSES) {
                line.append(CidrUtils.isInRange(address, range) ? 'x' : '-');
            }

            System.out.println(line);
        }
    }
}
