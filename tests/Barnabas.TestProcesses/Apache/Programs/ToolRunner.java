import java.io.BufferedReader;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.lang.reflect.InvocationTargetException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.common.utils.Exit;

/**
 * Runs Apache Kafka's command-line tools one after the other in one process. A line of standard input is, between tabs, a file with the tool's input or
 * nothing, its class, and its arguments; the answer is the tool's exit code, the numbers of lines that it printed to standard output and to standard
 * error, and these. A class behind an ampersand runs beside the others, and is not answered.
 */
public class ToolRunner {
    private static final List<Runnable> hooks = new ArrayList<>();
    private static CompletableFuture<Integer> code;

    public static void main(String[] unused) throws Exception {
        // A thread that ends the process does not come back from it: some tools catch whatever is thrown at them there.
        Exit.setExitProcedure((status, message) -> {
            code.complete(status);
            while (true) {
                LockSupport.park();
            }
        });
        Exit.setShutdownHookAdder((name, hook) -> hooks.add(hook));
        PrintStream answers = System.out;
        BufferedReader commands = new BufferedReader(new InputStreamReader(System.in));
        for (String line = commands.readLine(); line != null; line = commands.readLine()) {
            String[] words = line.split("\t");
            String[] arguments = Arrays.copyOfRange(words, 2, words.length);
            if (words[0].equals("&")) {
                start(words[1], arguments, new CompletableFuture<>());
                continue;
            }

            System.setIn(new ByteArrayInputStream(words[0].isEmpty() ? new byte[0] : Files.readAllBytes(Path.of(words[0]))));
            ByteArrayOutputStream out = new ByteArrayOutputStream();
            ByteArrayOutputStream error = new ByteArrayOutputStream();
            System.setOut(new PrintStream(out, true));
            System.setErr(new PrintStream(error, true));
            int ended = run(words[1], arguments);
            System.out.flush();
            String[] outLines = lines(out);
            String[] errorLines = lines(error);
            answers.println(ended + " " + outLines.length + " " + errorLines.length);
            for (String each : outLines) {
                answers.println(each);
            }
            for (String each : errorLines) {
                answers.println(each);
            }
            answers.flush();
        }
        // Threads that are parked would keep the process.
        Runtime.getRuntime().halt(0);
    }

    private static String[] lines(ByteArrayOutputStream printed) {
        return printed.size() == 0 ? new String[0] : printed.toString().split("\n");
    }

    private static int run(String tool, String[] arguments) {
        hooks.clear();
        code = new CompletableFuture<>();
        start(tool, arguments, code);
        int ended = code.join();
        // What a process would do at its end, such as to send what a producer still has.
        hooks.forEach(Runnable::run);
        return ended;
    }

    private static void start(String tool, String[] arguments, CompletableFuture<Integer> ending) {
        Thread thread = new Thread(() -> {
            try {
                Class.forName(tool).getMethod("main", String[].class).invoke(null, (Object) arguments);
                ending.complete(0);
            } catch (InvocationTargetException e) {
                e.getCause().printStackTrace();
                ending.complete(1);
            } catch (ReflectiveOperationException e) {
                e.printStackTrace();
                ending.complete(1);
            }
        });
        thread.setDaemon(true);
        thread.start();
    }
}
