using System.Text;
using Gantry.Model.ProjectFiles;

namespace Gantry.UnitTests.Domain;

public sealed class TreePatchTests
{
    private static readonly ProjectTree Deployed = CreateTree(
        Enumerable.Range(0, 5_000).Select(number => CreateFile($"{number}", "old"))
    );

    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, 20)];

    [Theory]
    [MemberData(nameof(Seeds))]
    public void A_patch_gives_the_new_tree_and_has_few_of_its_entries(int seed)
    {
        var random = new Random(seed);
        var files = Deployed.Files.Skip(1).ToList();
        files.RemoveAt(random.Next(files.Count));
        files.Insert(random.Next(files.Count), CreateFile("added", "new"));
        var edited = random.Next(files.Count);
        files[edited] = CreateFile(files[edited].Path, "edited");
        var tree = CreateTree(files).MarkTracked(_ => random.Next(2) == 0);

        var patch = TreePatch.Create(tree, [TreeOutline.FromTree("base", Deployed)])!;

        Assert.Equal(tree.ToBytesWithTracking(), patch.ApplyTo(Deployed)!.ToBytesWithTracking());
        Assert.InRange(patch.Parts.Sum(part => part.Files.Count), 1, files.Count / 3);
    }

    [Theory]
    [InlineData(-1, 1, "AA==")]
    [InlineData(5_000, 2, "AA==")]
    [InlineData(1, int.MaxValue, "AA==")]
    [InlineData(0, 9, "AA==")]
    [InlineData(0, 1, "?")]
    public void A_patch_that_does_not_fit_gives_no_tree(int start, int count, string bits) =>
        Assert.Null(new TreePatch("base", [new(start, count, [])], bits).ApplyTo(Deployed));

    private static ProjectTree CreateTree(IEnumerable<ProjectFile> files) => new([new() { IsFolder = true }, .. files]);

    private static ProjectFile CreateFile(string path, string text) =>
        new(path) { Chunks = [ProjectFile.ComputeDigest(Encoding.UTF8.GetBytes(path + text))] };
}
