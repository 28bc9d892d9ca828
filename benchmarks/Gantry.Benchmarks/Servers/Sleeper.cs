namespace Gantry.Benchmarks.Servers;

/// <summary>A service that does nothing, so that only what the orchestrator and the engine do is measured.</summary>
internal static class Sleeper
{
    public const string Image = "busybox:1.36";

    // PID 1 ignores SIGTERM by default, so each stop would take the full grace period.
    public static string Compose(int replicas, string image = Image) =>
        $"""
            services:
              main:
                image: {image}
                command: [sleep, "3600"]
                stop_signal: SIGKILL
                deploy:
                  replicas: {replicas}
            """;
}
