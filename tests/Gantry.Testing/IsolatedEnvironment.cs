using System.Runtime.CompilerServices;

namespace Gantry.Testing;

/// <summary>
/// Gives the test process, and every process that it starts, an empty home folder and none of the user's settings.
/// Compiled into each test project.
/// </summary>
internal static class IsolatedEnvironment
{
    private static readonly string[] UserPrefixes =
    [
        "XDG_",
        "GANTRY_",
        "DOCKER_",
        "COMPOSE_",
        "AWS_",
        "RCLONE_",
        "SSH_",
    ];

    /// <summary>The variables that tell the tests what to run, and on which engine.</summary>
    private static readonly string[] TestSettings =
    [
        "DOCKER_HOST",
        "GANTRY_BINARY",
        "GANTRY_CORPUS",
        "GANTRY_DAYS",
        "GANTRY_FUZZ",
        "GANTRY_LONG",
        "GANTRY_MINUTES",
        "GANTRY_NEWER_ENGINE",
        "GANTRY_NODES",
        "GANTRY_SEEDS",
        "GANTRY_SHRINK",
        "GANTRY_PACKAGES",
        "GANTRY_SEED",
        "GANTRY_STEPS",
    ];

    /// <summary>Whether a variable may lead to files, servers or credentials of the user.</summary>
    public static bool IsUserSetting(string name) =>
        UserPrefixes.Any(prefix => name.StartsWith(prefix, StringComparison.Ordinal)) && !TestSettings.Contains(name);

    [ModuleInitializer]
    internal static void Initialize()
    {
        foreach (var name in Environment.GetEnvironmentVariables().Keys.Cast<string>().Where(IsUserSetting))
            Environment.SetEnvironmentVariable(name, null);

        var home = Directory.CreateTempSubdirectory("gt-user-");
        Environment.SetEnvironmentVariable("HOME", home.FullName);
        AppDomain.CurrentDomain.ProcessExit += (_, _) => Delete(home);
    }

    private static void Delete(DirectoryInfo home)
    {
        try
        {
            home.Delete(recursive: true);
        }
        catch (IOException)
        {
            // A tool that is still ending may write its cache there. That must not fail the run.
        }
    }
}
