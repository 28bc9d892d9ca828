// Rewrites the given files in place, and lists their clauses in clauses.tsv. See build/mutate.sh.
using Microsoft.CodeAnalysis.CSharp;

List<string> clauses = [];
foreach (var path in args)
{
    var root = CSharpSyntaxTree.ParseText(File.ReadAllText(path)).GetRoot();
    File.WriteAllText(path, new ClauseRewriter(path, clauses).Visit(root)!.ToFullString());
}

File.WriteAllLines("clauses.tsv", clauses);
