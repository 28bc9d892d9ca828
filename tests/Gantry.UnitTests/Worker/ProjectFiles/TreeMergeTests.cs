using System.Diagnostics;
using System.Text;
using Gantry.Model.ProjectFiles;
using Gantry.Model.Services;
using Gantry.Testing;
using Gantry.UnitTests.Store;
using Gantry.Worker.Docker.Wire;
using Gantry.Worker.ProjectFiles;
using Gantry.Worker.Volumes;

namespace Gantry.UnitTests.Worker.ProjectFiles;

/// <summary>
/// An entry of a tree is <c>FOLDER/</c> or <c>FILE=CONTENT[:MODE:USER]</c>, after <c>?</c> if git does not track it. A shell
/// script fills the volume. The result has the steps, and then the conflicts.
/// </summary>
[Trait(Needs.Name, Needs.Root)]
public sealed class TreeMergeTests
{
    [Theory]
    [InlineData("?a=1", "", "echo 1 >a", "")]
    [InlineData("d/", "", "echo x >d", "")]
    [InlineData("a=1", "a=1", "echo x >a", "")]
    [InlineData("a=1", "a=2", "echo 2 >a", "")]
    [InlineData("a=1", "a=2", "touch a", "BothChanged a")]
    [InlineData("a=1", "a/", "echo x >a", "BothChanged a")]
    [InlineData("", "a=1", "mkdir a; echo x >a/db", "BothChanged a")]
    [InlineData("d/", "d/ d/e/ d/e/a=1", "echo x >d", "BothChanged d")]
    [InlineData("", "?a=1", "", "Untracked a")]
    [InlineData("", "?d/", "echo x >d", "Untracked d")]
    [InlineData("", "d/ d/a=1", "", "Write d 755 0, Write d/a 644 0")]
    public void A_deploy_keeps_what_a_container_may_have_written(
        string previous,
        string next,
        string script,
        string expected
    ) => Assert.Equal(expected, Merge(previous, next, script, new(1), MergeMode.Deploy));

    [Theory]
    [InlineData("a=1", "a=1:600:7", "echo 1 >a", "SetAccess a 600 7")]
    [InlineData("a=1", "a=1:700:0", "ln -s /etc/shadow a", "")]
    [InlineData("a=1", "a=1:700:0", "mkdir a", "")]
    [InlineData("", "a=1", "echo 1 >a; chmod 600 a", "")]
    [InlineData("d/", "d/ d/a=1:644:7", "mkdir d", "Write d/a 644 7")]
    public void Owner_and_mode_follow_the_project_only_for_its_own_files(
        string previous,
        string next,
        string script,
        string expected
    ) => Assert.Equal(expected, Merge(previous, next, script, new(1), MergeMode.Deploy));

    [Theory]
    [InlineData("config a", "a=1", "a=2", "ln -s b a", "SetAside a, Write a 644 0")]
    [InlineData("config a", "a=1", "a=2", "mkdir -m 700 a", "SetAside a, Write a 644 0")]
    [InlineData("config b", "a=1", "a=2", "echo x >a", "BothChanged a")]
    [InlineData("config a", "?a=1", "?a=1", "echo x >a", "")]
    [InlineData("data a", "?a=1", "?a=1", "echo x >a", "SetAside a, Write a 644 0")]
    [InlineData("data a", "a=1 b=1", "a=1 b=2", "echo 1 >a; echo 1 >b", "Write b 644 0")]
    [InlineData("originals", "a=1", "a=2", "echo 1 >a", "SetAside a, Write a 644 0")]
    [InlineData("originals", "a=1", "", "echo 1 >a", "SetAside a")]
    public void An_answer_sets_aside_only_what_it_names(
        string answer,
        string previous,
        string next,
        string script,
        string expected
    )
    {
        FileDelivery delivery = answer.Split(' ') switch
        {
            ["config", var path] => new(1) { ReplacedConfig = [path] },
            ["data", var path] => new(1) { ReplacedData = [path] },
            _ => new(1) { KeepsOriginals = true },
        };

        Assert.Equal(expected, Merge(previous, next, script, delivery, MergeMode.Deploy));
    }

    [Theory]
    [InlineData("a=1", "", "echo x >a", "")]
    [InlineData("", "a=1", "echo x >a", "BothChanged a")]
    [InlineData("a=1", "a=2", "echo x >a; touch a-wal", "HasJournal a")]
    public void A_rollback_replaces_no_data(string previous, string next, string script, string expected) =>
        Assert.Equal(expected, Merge(previous, next, script, new(1), MergeMode.Rollback));

    [Fact]
    public void A_new_volume_gets_every_file_and_what_is_in_the_way_is_kept() =>
        Assert.Equal("SetAside a, Write a 644 0", Merge("", "?a=1", "echo x >a", new(1), MergeMode.Fill));

    private static string Merge(string previous, string next, string script, FileDelivery delivery, MergeMode mode)
    {
        using var folder = new TemporaryFolder();
        using var shell = Process.Start(
            "sh",
            ["-ec", $"umask 022; cd '{folder.Path}'; mkdir _data; cd _data; {script}"]
        );
        shell.WaitForExit();
        Assert.Equal(0, shell.ExitCode);
        var volume = new VolumeDetails
        {
            Name = "files",
            Driver = "local",
            Mountpoint = $"{folder.Path}/_data",
        };
        using var files = new VolumeFiles(new ProjectVolume(VolumeFolder.GetPlain(volume)), isSingleFile: false);

        var merge = new TreeMerge(ParseTree(previous), ParseTree(next), files, delivery, mode);

        return string.Join(
            ", ",
            merge.Steps.Select(Format).Concat(merge.Conflicts.Select(conflict => $"{conflict.Kind} {conflict.Path}"))
        );
    }

    private static string Format(MergeStep step) =>
        step.Action is MergeAction.Write or MergeAction.SetAccess
            ? $"{step.Action} {step.File.Path} {Convert.ToString(step.File.Mode, 8)} {step.File.User}"
            : $"{step.Action} {step.File.Path}";

    private static ProjectTree ParseTree(string text) =>
        new([.. $"/ {text}".Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(ParseEntry)]);

    private static ProjectFile ParseEntry(string text)
    {
        var parts = $"{text.TrimStart('?')}:644:0".Split('=', ':');
        var entry = new ProjectFile(parts[0].TrimEnd('/')) { IsTracked = text[0] != '?' };
        if (text[^1] == '/')
            return entry with { IsFolder = true, Mode = ProjectFile.DefaultFolderMode };
        return entry with
        {
            Chunks = [ProjectFile.ComputeDigest(Encoding.UTF8.GetBytes($"{parts[1]}\n"))],
            Mode = Convert.ToInt32(parts[2], 8),
            User = Convert.ToUInt32(parts[3], 10),
        };
    }
}
