foreach(folder history check plan cluster run campaign report intree sim process driver cli)
  add_subdirectory(${folder})
endforeach()
