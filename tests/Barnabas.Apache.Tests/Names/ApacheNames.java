import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.regex.Pattern;
import javax.security.auth.x500.X500Principal;
import org.apache.kafka.common.security.kerberos.KerberosName;
import org.apache.kafka.common.security.kerberos.KerberosShortNamer;
import org.apache.kafka.common.security.ssl.SslPrincipalMapper;

/**
 * A line in: a kind of question, two settings and any number of names. A line out: the result for each name, "!" if it has none, or nothing at all if the settings are
 * refused. Fields are in base64, each followed by a comma.
 */
public class ApacheNames {
    interface Mapper {
        String map(String name) throws Exception;
    }

    static Mapper mapper(String kind, String first, String second) {
        switch (kind) {
            case "pattern":
                Pattern pattern = Pattern.compile(first);
                return name -> pattern.matcher(name).matches() + " " + pattern.matcher(name).replaceFirst(second) + " " + pattern.matcher(name).replaceAll(second);
            case "tls":
                return SslPrincipalMapper.fromRules(first)::getName;
            case "kerberos":
                KerberosShortNamer namer = KerberosShortNamer.fromUnparsedRules(second, List.of(first.split(",")));
                return name -> namer.shortName(KerberosName.parse(name));
            default:
                return name -> new X500Principal(HexFormat.of().parseHex(name)).getName();
        }
    }

    static String answer(List<String> fields) {
        Mapper mapper;
        try {
            mapper = mapper(fields.get(0), fields.get(1), fields.get(2));
        } catch (IllegalArgumentException e) {
            return "";
        }
        StringBuilder answer = new StringBuilder();
        for (String name : fields.subList(3, fields.size())) {
            String result;
            try {
                result = mapper.map(name);
            } catch (Exception e) {
                result = "!";
            }
            answer.append(Base64.getEncoder().encodeToString(result.getBytes(StandardCharsets.UTF_8))).append(',');
        }
        return answer.toString();
    }

    public static void main(String[] args) throws Exception {
        BufferedReader in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String line = in.readLine(); line != null; line = in.readLine()) {
            List<String> fields = new ArrayList<>();
            String[] encoded = line.split(",", -1);
            for (String field : Arrays.copyOf(encoded, encoded.length - 1)) {
                fields.add(new String(Base64.getDecoder().decode(field), StandardCharsets.UTF_8));
            }
            System.out.println(answer(fields));
        }
    }
}
