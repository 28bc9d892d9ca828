namespace Gantry.SystemTests.Testing;

/// <summary>Compose texts that several tests deploy.</summary>
internal static class Composes
{
    /// <summary>PID 1 ignores SIGTERM by default, so each stop would take the full grace period.</summary>
    private const string StopsAtOnce = "stop_signal: SIGKILL";

    /// <summary>A service that runs one task per slot at a time, so any overlap is an error.</summary>
    public static string Sleeper(int replicas = 1, string tag = "1") =>
        $$"""
            services:
              main:
                image: busybox:1.36
                command: [sleep, "3600"]
                {{StopsAtOnce}}
                environment:
                  TAG: "{{tag}}"
                deploy:
                  replicas: {{replicas}}
                  update_config: {order: stop-first}
            """;

    /// <summary>
    /// A web server behind one published port, healthy a moment after its start. A check may take long: on a busy
    /// machine it needs more than a second now and then, and a container that fails three of them is replaced.
    /// </summary>
    public static string Web(int port, int replicas) =>
        $$"""
            services:
              web:
                image: busybox:1.36
                command: [sh, -ec, "mkdir -p /www && hostname > /www/index.html && exec httpd -f -p 8080 -h /www"]
                {{StopsAtOnce}}
                ports:
                  - "127.0.0.1:{{port}}:8080"
                healthcheck:
                  test: [CMD, wget, -q, -O, /dev/null, "http://127.0.0.1:8080/"]
                  interval: 1s
                  timeout: 30s
                  retries: 3
                deploy:
                  replicas: {{replicas}}
            """;

    /// <summary>One service that runs this shell text.</summary>
    /// <param name="more">Additional service keys, one per line, without indentation.</param>
    public static string Shell(string script, params string[] more)
    {
        var text = script
            .Replace("$", "$$", StringComparison.Ordinal)
            .Replace("\\", "\\\\", StringComparison.Ordinal)
            .Replace("\"", "\\\"", StringComparison.Ordinal);
        return $"""
            services:
              main:
                image: busybox:1.36
                command: [sh, -c, "{text}"]
            {string.Join('\n', more.Select(line => "    " + line))}
            """;
    }
}
